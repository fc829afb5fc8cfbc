// `HttpCaller.java CLIENTS PAUSE_MS NAME…`: a caller on Java's HttpClient. See ../README.md.
import module java.net.http;

void main(String[] args) {
  for (String name : List.of(args).subList(2, args.length)) {
    for (int i = 0; i < Integer.parseInt(args[0]); i++) {
      new Thread(() -> keepCalling(name, Long.parseLong(args[1]))).start();
    }
  }
}

void keepCalling(String name, long pauseMs) {
  var client = HttpClient.newHttpClient();
  var url = URI.create("http://" + name + ":8080/");
  var request = HttpRequest.newBuilder(url).POST(HttpRequest.BodyPublishers.noBody()).build();
  while (true) {
    try {
      IO.println(name + " " + client.send(request, HttpResponse.BodyHandlers.ofString()).body());
    } catch (IOException | InterruptedException error) {
      IO.println(name + " failed: " + error);
    }
    LockSupport.parkNanos(pauseMs * 1_000_000);
  }
}
