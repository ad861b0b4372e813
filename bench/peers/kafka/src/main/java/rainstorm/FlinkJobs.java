package rainstorm;

import java.util.Properties;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.ConfigurationUtils;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.TableEnvironment;

/** Runs Flink SQL. The property "script" has the statements, of which the last starts the job; the others are settings. */
public final class FlinkJobs {
  private static AutoCloseable start(Properties job) {
    String[] statements = ((String) job.remove("script")).split(";");
    Configuration settings = ConfigurationUtils.createConfiguration(job);
    var tables = TableEnvironment.create(EnvironmentSettings.newInstance().withConfiguration(settings).build());
    for (int i = 0; i < statements.length - 1; i++) tables.executeSql(statements[i]);
    JobClient client = tables.executeSql(statements[statements.length - 1]).getJobClient().orElseThrow();
    var result = client.getJobExecutionResult();
    return () -> {
      if (result.isDone()) result.get();  // Throws the reason why the job has failed.
      client.cancel().get();
      result.handle((ignored, cancellation) -> null).get();
    };
  }

  public static void main(String[] arguments) {
    Requests.serve(FlinkJobs::start);
  }
}
