package dev.holdfast.lab.shop;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.Polling;
import dev.holdfast.lab.Swarm;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that the shop's instruments detect lost writes and a second writer. */
@Tag("e2e")
@Tag("soak")
class ShopTest {
    private static final Duration LIMIT = Polling.LIMIT;

    @ParameterizedTest
    @EnumSource
    void detectsLostWritesAndSecondWriter(Store store) {
        try (Lab lab = Lab.create()) {
            Host host = lab.host("m1");
            host.exec("ip", "addr", "add", AgentCluster.VIP + "/24", "dev", host.interfaceName());
            Dockerd engine = Dockerd.start(host, lab);
            Swarm.ofManagers(List.of(engine));
            Swarm.createNetwork(engine, Shop.NETWORK);
            Shop.open(List.of(engine), new Shop.Layout(engine, engine, engine));
            Orders orders = new Orders(store, List.of(lab.host("client")));
            lab.closeWithLab(orders);
            orders.awaitWrites(LIMIT);
            Orders.Count before = orders.count(LIMIT);
            assertThat(before.lost()).isZero();

            engine.docker("service", "scale", "--detach", store.service() + "=0");
            waitFor("the volume to be removed", LIMIT)
                    .until(() -> engine.dockerSucceeds("volume", "rm", store.service()));
            engine.docker("service", "scale", "--detach", store.service() + "=1");
            assertThat(orders.count(LIMIT).lost()).isPositive().isGreaterThanOrEqualTo(before.acknowledged());

            assertThat(Shop.hadTwoWriters(store, engine)).isFalse();
            engine.docker("service", "scale", "--detach", store.service() + "=2");
            waitFor("the second writer", LIMIT).until(() -> Shop.hadTwoWriters(store, engine));
        }
    }
}
