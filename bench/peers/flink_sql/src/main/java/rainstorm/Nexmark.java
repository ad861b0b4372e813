package rainstorm;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.table.annotation.DataTypeHint;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.TableEnvironment;
import org.apache.flink.table.data.StringData;
import org.apache.flink.table.functions.FunctionContext;
import org.apache.flink.table.functions.ScalarFunction;

/**
 * Runs one SQL script after another in the same JVM. The arguments are Flink's settings, as NAME=VALUE.
 *
 * <p>Each line of input has a time limit in seconds, a state backend, and the path of a script, whose last statement
 * starts a job. The answer is a line with "finished" or "cancelled", the job's seconds, and the CPU seconds of this
 * process in that time. Planning the query and starting the cluster are not counted. If a statement or the job
 * fails, the answer is "failed" and the innermost cause.
 */
public final class Nexmark {
  /** The number of times that a text has an ASCII letter (q14). */
  public static final class CountLetter extends ScalarFunction {
    public long eval(@DataTypeHint("STRING") StringData text, @DataTypeHint("STRING") StringData letter) {
      byte wanted = letter.toBytes()[0];
      long count = 0;
      for (byte each : text.toBytes()) count += each == wanted ? 1 : 0;
      return count;
    }
  }

  /** The fixed table of q13, in memory. Flink's connector for files has no lookup join. */
  public static final class Label extends ScalarFunction {
    private final Map<Long, StringData> labels = new HashMap<>();

    @Override
    public void open(FunctionContext context) throws IOException {
      try (var lines = Files.lines(Path.of(context.getJobParameter("labels", "")))) {
        lines.skip(1).map(line -> line.split(","))
            .forEach(cells -> labels.put(Long.valueOf(cells[0]), StringData.fromString(cells[1])));
      }
    }

    public @DataTypeHint("STRING") StringData eval(Long key) {
      return labels.get(key);
    }
  }

  private static double cpuSeconds() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toMillis() / 1e3;
  }

  private static String run(Configuration settings, long limitSeconds, Path script) throws Exception {
    var tables = TableEnvironment.create(EnvironmentSettings.newInstance().withConfiguration(settings.clone()).build());
    tables.createTemporarySystemFunction("count_letter", CountLetter.class);
    tables.createTemporarySystemFunction("label_of", Label.class);
    JobClient job = null;
    for (String statement : Files.readString(script).split(";\n")) {
      job = tables.executeSql(statement).getJobClient().orElse(null);
    }
    long start = System.nanoTime();
    double cpuAtStart = cpuSeconds();
    var result = job.getJobExecutionResult();
    boolean finished = true;
    try {
      result.get(limitSeconds, TimeUnit.SECONDS);
    } catch (TimeoutException tooSlow) {
      finished = false;
    }
    String times = (System.nanoTime() - start) / 1e9 + " " + (cpuSeconds() - cpuAtStart);
    if (!finished) {
      job.cancel().get();
      result.handle((ignored, cancellation) -> null).get();
    }
    return (finished ? "finished " : "cancelled ") + times;
  }

  private static String answer(Configuration settings, long limitSeconds, Path script) {
    try {
      return run(settings, limitSeconds, script);
    } catch (Exception failure) {
      failure.printStackTrace();
      Throwable cause = failure;
      while (cause.getCause() != null) cause = cause.getCause();
      return "failed " + cause.toString().replaceAll("\\s+", " ");
    }
  }

  public static void main(String[] arguments) {
    try {
      var settings = new Configuration();
      for (String argument : arguments) settings.setString(argument.split("=", 2)[0], argument.split("=", 2)[1]);
      var requests = new BufferedReader(new InputStreamReader(System.in));
      for (String line = requests.readLine(); line != null; line = requests.readLine()) {
        String[] words = line.split(" ", 3);
        settings.setString("state.backend.type", words[1]);
        System.gc();  // A job does not pay for the garbage of the one before.
        System.out.println(answer(settings, Long.parseLong(words[0]), Path.of(words[2])));
      }
      System.exit(0);
    } catch (Exception failure) {
      failure.printStackTrace();
      System.exit(1);
    }
  }
}
