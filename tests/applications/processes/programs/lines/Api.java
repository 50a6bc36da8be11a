import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.FileOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;

/** The API of threads.py in Java. A thread of the library sends the charge. */
public class Api {
    static final HttpClient BANK = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    static void charge(byte[] line) throws IOException {
        var request = HttpRequest.newBuilder(URI.create("http://bank/charges"));
        request.POST(HttpRequest.BodyPublishers.ofByteArray(line));
        try {
            BANK.send(request.build(), BodyHandlers.discarding()); // the charge
        } catch (InterruptedException error) {
            throw new IOException(error);
        }
    }

    static void place(HttpExchange exchange, FileOutputStream orders) throws IOException {
        byte[] line = (new String(exchange.getRequestBody().readAllBytes()) + "\n").getBytes();
        charge(line);
        orders.write(line); // the write
        exchange.sendResponseHeaders(204, -1);
    }

    public static void main(String[] arguments) throws IOException, InterruptedException {
        var orders = new FileOutputStream("orders.jsonl", true);
        var server = HttpServer.create(new InetSocketAddress(8000), 0);
        server.createContext("/", exchange -> place(exchange, orders));
        server.start();
        while (true) {
            Thread.sleep(100);
        }
    }
}
