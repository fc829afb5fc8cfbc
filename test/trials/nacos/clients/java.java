import com.alibaba.nacos.api.NacosFactory;
import com.alibaba.nacos.api.config.ConfigService;
import com.alibaba.nacos.api.config.listener.AbstractListener;
import com.alibaba.nacos.api.naming.NamingService;
import com.alibaba.nacos.api.naming.listener.NamingEvent;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Properties;

/** See ../README.md. Unmodified nacos-client, from Maven Central. */
class NacosClient {
  public static void main(String[] args) throws Exception {
    Properties properties = new Properties();
    properties.put("serverAddr", args[0]);
    properties.put("namespace", args[1]);
    if (args.length > 3) {
      properties.put("username", args[2]);
      properties.put("password", args[3]);
    }
    ConfigService configs = NacosFactory.createConfigService(properties);
    NamingService naming = NacosFactory.createNamingService(properties);
    printLine("ready");
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      String[] words = line.split(" ");
      try {
        if (words[0].equals("leave")) {
          naming.shutDown();
          printLine("true");
        } else if (words.length == 4 || words[0].equals("subscribe")) printLine(name(naming, words));
        else printLine(run(configs, words[0], words[1], words.length > 2 ? Path.of(words[2]) : null));
      } catch (Exception error) {
        printLine("error " + error);
      }
    }
    System.exit(0);
  }

  static String name(NamingService naming, String[] words) throws Exception {
    String service = words[1];
    if (words[0].equals("register")) {
      naming.registerInstance(service, "G", words[2], Integer.parseInt(words[3]));
    } else if (words[0].equals("deregister")) {
      naming.deregisterInstance(service, "G", words[2], Integer.parseInt(words[3]));
    } else {
      var clusters = Arrays.asList(words).subList(2, words.length);
      naming.subscribe(service, "G", clusters, event -> {
        var ips = ((NamingEvent) event).getInstances().stream().map(one -> one.getIp()).toList();
        printLine("received " + service + " " + ips.size() + " at " + String.join(",", ips));
      });
    }
    return "true";
  }

  static String run(ConfigService configs, String verb, String dataId, Path file)
      throws Exception {
    switch (verb) {
      case "publish":
        return "" + configs.publishConfig(dataId, "G", Files.readString(file));
      case "get":
        String content = configs.getConfig(dataId, "G", 5000);
        if (content != null) Files.writeString(file, content);
        return "" + (content != null);
      case "listen":
        configs.addListener(dataId, "G", new AbstractListener() {
          @Override
          public void receiveConfigInfo(String changed) {
            printLine("received " + dataId + " " + md5(changed == null ? "" : changed));
          }
        });
        return "true";
      default:
        return "" + configs.removeConfig(dataId, "G");
    }
  }

  static String md5(String text) {
    try {
      byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
      return HexFormat.of().formatHex(MessageDigest.getInstance("MD5").digest(bytes));
    } catch (Exception error) {
      throw new IllegalStateException(error);
    }
  }

  static synchronized void printLine(String line) {
    System.out.println(line);
    System.out.flush();
  }
}
