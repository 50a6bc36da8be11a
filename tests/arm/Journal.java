import com.sun.net.httpserver.HttpServer;
import java.io.FileOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;

/** As tests/images/journal.go: appends the body of each request to the file $JOURNAL. */
public final class Journal {
    public static void main(String[] arguments) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(8000), 0);
        server.createContext("/", exchange -> {
            try (var journal = new FileOutputStream(System.getenv("JOURNAL"), true)) {
                journal.write((new String(exchange.getRequestBody().readAllBytes()) + "\n").getBytes());
            }
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });
        server.start();
    }
}
