package rainstorm;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;

/**
 * Runs one job after another in the same JVM, so that later jobs find their code compiled.
 *
 * <p>A line of input with the path of a properties file starts a job, and the next line stops it. Each is answered with
 * one line.
 */
final class Requests {
  interface Engine {
    /** Starts a job and returns the object that stops it. */
    AutoCloseable start(Properties job) throws Exception;
  }

  static void serve(Engine engine) {
    try {
      var requests = new BufferedReader(new InputStreamReader(System.in));
      for (String path = requests.readLine(); path != null; path = requests.readLine()) {
        var job = new Properties();
        try (Reader file = Files.newBufferedReader(Path.of(path))) {
          job.load(file);
        }
        try (AutoCloseable running = engine.start(job)) {
          System.out.println("started");
          requests.readLine();
        }
        System.gc();  // A job does not pay for the garbage of the one before.
        System.out.println("stopped");
      }
      System.exit(0);
    } catch (Exception failure) {
      failure.printStackTrace();
      System.exit(1);
    }
  }
}
