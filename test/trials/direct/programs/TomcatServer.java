// `TomcatServer.java ADDRESS`: an instance on Tomcat.
import jakarta.servlet.*;
import jakarta.servlet.http.*;
import org.apache.catalina.startup.Tomcat;
import org.apache.tomcat.util.descriptor.web.FilterDef;
import org.apache.tomcat.util.descriptor.web.FilterMap;

// recipe:age-tomcat

void main(String[] args) throws Exception {
  var tomcat = new Tomcat();
  tomcat.setBaseDir(args[0]);
  // By default, Tomcat closes a connection after 100 requests, which could hide a broken recipe.
  tomcat.getConnector().setProperty("maxKeepAliveRequests", "-1");
  var context = tomcat.addContext("", null);
  var servlet =
      new HttpServlet() {
        @Override
        protected void service(HttpServletRequest request, HttpServletResponse response)
            throws IOException {
          response.getWriter().print(args[0]);
        }
      };
  Tomcat.addServlet(context, "address", servlet).addMapping("/");

  var filter = new FilterDef();
  filter.setFilterName("age");
  filter.setFilter(new ConnectionAgeFilter());
  context.addFilterDef(filter);
  var mapping = new FilterMap();
  mapping.setFilterName("age");
  mapping.addURLPattern("/*");
  context.addFilterMap(mapping);

  tomcat.start();
  tomcat.getServer().await();
}
