import java.nio.file.*;
import java.util.*;
import java.util.concurrent.ExecutionException;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.*;
import org.apache.kafka.common.security.oauthbearer.internals.secured.BasicOAuthBearerToken;

/** Each argument is a file with a client's properties. Prints one line for each, after storing the user `java`. */
public class Logins {
  public static class Token implements AuthenticateCallbackHandler {
    private String token;

    public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {
      token = (String) entries.get(0).getOptions().get("token");
    }

    public void handle(Callback[] callbacks) {
      long now = System.currentTimeMillis();
      for (Callback callback : callbacks)
        if (callback instanceof OAuthBearerTokenCallback asked)
          asked.token(new BasicOAuthBearerToken(token, Set.of(), now + 3_600_000, "ann", now));
    }

    public void close() {}
  }

  /** The mark tells results from Log4j's output, which has no line ends. */
  static void report(Object result) {
    System.out.println("\nresult " + result);
  }

  static Admin admin(String file) throws Exception {
    var properties = new Properties();
    properties.load(Files.newBufferedReader(Path.of(file)));
    if ("OAUTHBEARER".equals(properties.get("sasl.mechanism"))) properties.put("sasl.login.callback.handler.class", Token.class);
    return Admin.create(properties);
  }

  static double renewals(Admin admin) {
    return admin.metrics().values().stream()
        .filter(metric -> metric.metricName().name().equals("successful-reauthentication-total"))
        .mapToDouble(metric -> (double) metric.metricValue())
        .sum();
  }

  public static void main(String[] files) throws Exception {
    try (var admin = admin(files[0])) {
      var info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
      admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion("java", info, "beans"))).all().get();
      report(admin.describeUserScramCredentials().description("java").get().credentialInfos());
      while (renewals(admin) == 0) {
        admin.describeCluster().nodes().get();
        Thread.sleep(100);
      }
    }
    for (String file : files) {
      try (var admin = admin(file)) {
        report("brokers: " + admin.describeCluster().nodes().get().size());
      } catch (ExecutionException error) {
        report(error.getCause().getClass().getSimpleName());
      }
    }
  }
}
