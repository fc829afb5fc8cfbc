// Calls URLs with HttpURLConnection, which tries only the first address. caller.ts describes the
// protocol.

static final int TIMEOUT_MS = 2_000;

void main() {
  // By default the JVM keeps an answer for 30 s. Cairn's manual says to turn that off.
  Security.setProperty("networkaddress.cache.ttl", "0");
  System.setProperty("http.keepAlive", "false");
  IO.println("ready");
  try (var threads = Executors.newCachedThreadPool()) {
    for (String request; (request = IO.readln()) != null; ) {
      var words = request.split(" ");
      threads.execute(() -> call(words[0], words[1]));
    }
  }
}

void call(String number, String url) {
  try {
    IO.println(number + " " + get(url));
  } catch (IOException _) {
    IO.println(number);
  }
}

String get(String url) throws IOException {
  var connection = URI.create(url).toURL().openConnection(java.net.Proxy.NO_PROXY);
  connection.setConnectTimeout(TIMEOUT_MS);
  connection.setReadTimeout(TIMEOUT_MS);
  try (var body = connection.getInputStream()) {
    return new String(body.readAllBytes());
  }
}
