package direct;

import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.context.annotation.Bean;
import org.springframework.web.client.RestTemplate;

/**
 * `SpringCaller CLIENTS PAUSE_MS NAME…`: a caller on Spring Cloud, which subscribes to each name's
 * service through the Nacos client. All requests share one balancer, so it ignores CLIENTS.
 */
@SpringBootApplication
public class SpringCaller {
  public static void main(String[] args) {
    RestTemplate rest = SpringApplication.run(SpringCaller.class).getBean(RestTemplate.class);
    for (String name : List.of(args).subList(2, args.length)) {
      new Thread(() -> keepCalling(rest, name, Long.parseLong(args[1]))).start();
    }
  }

  @Bean
  @LoadBalanced
  RestTemplate rest() {
    return new RestTemplate();
  }

  static void keepCalling(RestTemplate rest, String name, long pauseMs) {
    String url = "http://" + name.replace(".nacos", "") + "/";
    while (true) {
      try {
        IO.println(name + " " + rest.postForObject(url, null, String.class));
      } catch (RuntimeException error) {
        IO.println(name + " failed: " + error);
      }
      LockSupport.parkNanos(pauseMs * 1_000_000);
    }
  }
}
