"""A real schema registry: Apicurio, built from its jars in Maven, in memory and on loopback."""
import os
import shutil
import subprocess
import urllib.request
import zipfile

from harness.servers.clients import installing
from harness.servers.kafka_server import QUICK_JVM
from harness.servers.servers import INSTALLED, Server, Unavailable, free_ports

VERSION, QUARKUS = "2.3.1.Final", "2.7.6.Final"
# This version of Quarkus works with neither Maven 3.10 nor Java 25, so Debian's are used.
MAVEN, JAVA_HOME = "/usr/bin/mvn", "/usr/lib/jvm/default-java"
# Maven Central has the application's classes but no runnable jar, and lacks the two dependencies that are excluded here.
POM = f"""<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>rainstorm</groupId><artifactId>registry</artifactId><version>1</version>
  <properties><maven.compiler.source>11</maven.compiler.source><maven.compiler.target>11</maven.compiler.target></properties>
  <dependencyManagement><dependencies><dependency>
    <groupId>io.quarkus</groupId><artifactId>quarkus-bom</artifactId><version>{QUARKUS}</version>
    <type>pom</type><scope>import</scope>
  </dependency></dependencies></dependencyManagement>
  <dependencies>
    <dependency>
      <groupId>io.apicurio</groupId><artifactId>apicurio-registry-app</artifactId><version>{VERSION}</version>
      <exclusions>
        <exclusion><groupId>com.github.everit-org.json-schema</groupId><artifactId>*</artifactId></exclusion>
        <exclusion><groupId>io.apicurio</groupId><artifactId>apicurio-common-app-components-config-index</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>com.github.erosb</groupId><artifactId>everit-json-schema</artifactId><version>1.14.1</version>
    </dependency>
  </dependencies>
  <build><plugins><plugin>
    <groupId>io.quarkus</groupId><artifactId>quarkus-maven-plugin</artifactId><version>{QUARKUS}</version>
    <executions><execution><goals><goal>build</goal></goals></execution></executions>
  </plugin></plugins></build>
</project>
"""
BEAN = """package rainstorm;
import io.apicurio.common.apps.config.DynamicConfigPropertyList;

@javax.enterprise.context.ApplicationScoped
public class NoDynamicProperties {
  @javax.enterprise.inject.Produces
  DynamicConfigPropertyList list() { return new DynamicConfigPropertyList(new java.util.ArrayList<>()); }
}
"""
PROPERTIES = """
quarkus.index-dependency.application.group-id=io.apicurio
quarkus.index-dependency.application.artifact-id=apicurio-registry-app
"""


def maven(folder, *words):
    done = subprocess.run([MAVEN, "-q", "-B", *words], cwd=folder, capture_output=True, text=True,
                          env={**os.environ, "JAVA_HOME": JAVA_HOME})
    if done.returncode != 0:
        raise Unavailable(f"Maven could not build Apicurio {VERSION}: {done.stdout[-2000:]}")


def runnable_jar():
    """Builds the registry if necessary."""
    folder = INSTALLED / f"apicurio-{VERSION}"
    with installing("apicurio"):
        if not (folder / "installed").exists():
            if not shutil.which(MAVEN) or not shutil.which(f"{JAVA_HOME}/bin/javac"):
                raise Unavailable("Apicurio is built by Maven: apt-get install maven default-jdk-headless")
            for part in ("java", "resources"):
                (folder / "src/main" / part).mkdir(parents=True, exist_ok=True)
            (folder / "pom.xml").write_text(POM)
            (folder / "src/main/java/NoDynamicProperties.java").write_text(BEAN)
            maven(folder, "dependency:copy", f"-Dartifact=io.apicurio:apicurio-registry-app:{VERSION}", "-DoutputDirectory=.")
            with zipfile.ZipFile(folder / f"apicurio-registry-app-{VERSION}.jar") as jar:
                properties = jar.read("application.properties").decode()
            (folder / "src/main/resources/application.properties").write_text(properties + PROPERTIES)
            maven(folder, "package")
            (folder / "installed").touch()
    return folder / "target/registry-1-runner.jar"


class ApicurioServer(Server):
    """`url` is that of its version of Confluent's API. A restart loses all schemas."""
    name = "apicurio"

    def __init__(self):
        super().__init__()
        [self.port] = free_ports(1)
        self.url = f"http://127.0.0.1:{self.port}/apis/ccompat/v6"

    def command(self):
        return [f"{JAVA_HOME}/bin/java", *QUICK_JVM, "-Xmx384m", "-Dquarkus.http.host=127.0.0.1",
                f"-Dquarkus.http.port={self.port}", "-jar", runnable_jar()]

    def is_ready(self):
        try:
            with urllib.request.urlopen(f"{self.url}/subjects", timeout=5):
                return True
        except OSError:
            return False
