package shop;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** Stores each purchase, and books its price in a ledger. */
@SpringBootApplication
@RestController
public class Shop {
    private static final int PRICE = 10;

    private final EntityManager store;
    private final TransactionTemplate transaction;
    private final boolean isAtomic;

    public Shop(
            EntityManager store,
            TransactionTemplate transaction,
            @Value("${ATOMIC}") boolean isAtomic) {
        this.store = store;
        this.transaction = transaction;
        this.isAtomic = isAtomic;
    }

    public static void main(String[] arguments) {
        SpringApplication.run(Shop.class, arguments);
    }

    /** A request that comes again finds its purchase, and changes nothing. */
    @PostMapping("/purchases/{id}")
    public void buy(@PathVariable("id") long id) {
        if (store.find(Purchase.class, id) != null) {
            return;
        }
        if (isAtomic) {
            commit(new Purchase(id), new Booking(id, PRICE));
        } else {
            commit(new Purchase(id));
            commit(new Booking(id, PRICE));
        }
    }

    private void commit(Object... rows) {
        transaction.executeWithoutResult(status -> {
            for (Object row : rows) {
                store.persist(row);
            }
        });
    }

    @Entity(name = "purchase")
    public static class Purchase {
        @Id
        private long id;

        protected Purchase() {}

        Purchase(long id) {
            this.id = id;
        }
    }

    @Entity(name = "booking")
    public static class Booking {
        @Id
        private long id;
        private int amount;

        protected Booking() {}

        Booking(long id, int amount) {
            this.id = id;
            this.amount = amount;
        }
    }
}
