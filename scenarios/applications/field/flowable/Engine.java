// Starts Flowable's process engine, its async executor and its REST API. All of the behaviour is
// Flowable's own: application.properties configures it, and order.bpmn20.xml is the process.
package engine;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

@SpringBootApplication
public class Engine {
    public static void main(String[] arguments) {
        SpringApplication.run(Engine.class, arguments);
    }
}
