import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.nio.charset.StandardCharsets;

/** Reads texts, a \1, and patterns, each list separated by \0. Prints a line for each pattern: `refused`, or a bit for each text. */
public class PatternJudge {
  public static void main(String[] args) throws Exception {
    String[] lists = new String(System.in.readAllBytes(), StandardCharsets.UTF_8).split("\1");
    String[] texts = lists[0].split("\0", -1);
    var output = new StringBuilder();
    for (String source : lists[1].split("\0", -1)) {
      try {
        Pattern pattern = Pattern.compile(source);
        for (String text : texts) output.append(pattern.matcher(text).matches() ? '1' : '0');
      } catch (PatternSyntaxException refusal) {
        output.append("refused");
      }
      output.append('\n');
    }
    System.out.print(output);
  }
}
