// `JdbcWriter.java NAME URL QUERY`: writes to a database through HikariCP with its default settings.
// QUERY returns the server's address. It prints the results as a caller does. See ../README.md.
import com.zaxxer.hikari.HikariDataSource;
import java.sql.SQLException;

void main(String[] args) throws InterruptedException {
  var pool = new HikariDataSource();
  pool.setJdbcUrl(args[1]);
  pool.setUsername("app");
  pool.setPassword("secret");
  while (true) {
    try (var connection = pool.getConnection();
        var statement = connection.createStatement()) {
      statement.executeUpdate("insert into writes values (1)");
      var rows = statement.executeQuery(args[2]);
      rows.next();
      IO.println(args[0] + " " + rows.getString(1));
    } catch (SQLException error) {
      IO.println(args[0] + " failed: " + error);
    }
    Thread.sleep(200);
  }
}
