import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.StringReader;
import java.time.Duration;
import java.util.Properties;
import org.apache.kafka.clients.admin.Admin;

/** Starts Kafka's admin client for each line of input, which has its settings separated by tabs. The next line ends it. */
class Dial {
  public static void main(String[] arguments) throws Exception {
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      var settings = new Properties();
      settings.load(new StringReader(line.replace('\t', '\n')));
      var admin = Admin.create(settings);
      admin.describeCluster();
      input.readLine();
      admin.close(Duration.ZERO);
    }
  }
}
