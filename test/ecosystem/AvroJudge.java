import java.io.*;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.concurrent.Callable;
import org.apache.avro.*;
import org.apache.avro.generic.*;
import org.apache.avro.io.*;

/**
 * Each line of input has a reader's schema, a writer's schema and a value as JSON, separated by tabs. Each line of output
 * has the reader's schema as Java prints it, the verdict, the writer's bytes, and the reader's bytes of what it read.
 */
public class AvroJudge {
  public static void main(String[] args) throws IOException {
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    try (var out = new PrintWriter(System.out, false, StandardCharsets.UTF_8)) {
      in.lines().forEach(line -> out.println(attempt(() -> judge(line.split("\t", -1)))));
    }
  }

  static String judge(String[] cells) {
    Schema reader = new Schema.Parser().setValidateDefaults(false).parse(cells[0]);
    Schema writer = new Schema.Parser().setValidateDefaults(false).parse(cells[1]);
    String verdict = attempt(() -> SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getType().name());
    if (cells[2].isEmpty()) return reader + "\t" + verdict;
    var decoders = DecoderFactory.get();
    String written = attempt(() -> convert(writer, writer, decoders.jsonDecoder(writer, cells[2])));
    String read = attempt(() -> convert(writer, reader, decoders.binaryDecoder(HexFormat.of().parseHex(written), null)));
    return String.join("\t", reader.toString(), verdict, written, read);
  }

  static String convert(Schema writer, Schema reader, Decoder decoder) throws IOException {
    var data = new GenericData().setFastReaderEnabled(false);
    Object value = new GenericDatumReader<>(writer, reader, data).read(null, decoder);
    var bytes = new ByteArrayOutputStream();
    new GenericDatumWriter<>(reader).write(value, EncoderFactory.get().directBinaryEncoder(bytes, null));
    return HexFormat.of().formatHex(bytes.toByteArray());
  }

  /** A failure is an answer too. It starts with "!". */
  static String attempt(Callable<String> work) {
    try {
      return work.call();
    } catch (Exception | StackOverflowError error) {
      return "!" + error.getClass().getSimpleName();
    }
  }
}
