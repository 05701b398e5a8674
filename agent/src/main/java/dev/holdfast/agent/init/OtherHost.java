package dev.holdfast.agent.init;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.URL;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A host that an agent knows.
 *
 * @param addresses its own addresses, at most eight
 * @param name empty if its agent does not answer
 * @param priority for the address that was asked about; 0 if it has no such instance or does not answer
 */
public record OtherHost(List<IpAddress> addresses, String name, int priority) {
    private static final int PORT = 9651;
    private static final int CONNECT_MILLIS = 1000;
    private static final int MAX_BYTES = 4 << 20;
    private static final int MAX_HOSTS = 64;
    private static final int MAX_ADDRESSES = 8;
    /** An agent waits four seconds for the others. */
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** Copies the list. */
    public OtherHost {
        addresses = List.copyOf(addresses);
    }

    /** Asks the agent that has a virtual address for all hosts that it knows, itself first; none if no agent answers there. */
    public static List<OtherHost> knownTo(IpAddress vip) throws InterruptedException {
        String host = vip.family() == IpFamily.IPV6 ? "[" + vip + "]" : vip.toString();
        FutureTask<byte[]> answer = new FutureTask<>(() -> {
            URL url = URI.create("http://" + host + ":" + PORT + "/api/v1/cluster")
                    .toURL();
            HttpURLConnection http = (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
            http.setInstanceFollowRedirects(false);
            http.setConnectTimeout(CONNECT_MILLIS);
            try (InputStream body = http.getInputStream()) {
                return body.readNBytes(MAX_BYTES);
            }
        });
        Thread.startVirtualThread(answer);
        try {
            return read(new ObjectMapper().readTree(answer.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)), vip);
        } catch (ExecutionException | TimeoutException | IOException e) {
            return List.of();
        } finally {
            answer.cancel(true);
        }
    }

    /** The answer is not trusted, so this reads only addresses, numbers and a name to compare. */
    static List<OtherHost> read(JsonNode cluster, IpAddress vip) {
        List<OtherHost> hosts = new ArrayList<>();
        for (JsonNode agent : cluster.path("agents")) {
            if (hosts.size() == MAX_HOSTS) {
                break;
            }
            JsonNode status = agent.path("status");
            List<IpAddress> addresses = new ArrayList<>();
            add(agent.path("address"), addresses);
            status.path("addresses").forEach(address -> add(address, addresses));
            int priority = 0;
            for (JsonNode instance : status.path("instances")) {
                for (JsonNode address : instance.path("addresses")) {
                    if (address.asText().startsWith(vip + "/")) {
                        priority = instance.path("priority").asInt();
                    }
                }
            }
            hosts.add(new OtherHost(addresses, status.path("node").asText(), priority));
        }
        return hosts;
    }

    /** Skips text that is not an address, such as "this host". */
    private static void add(JsonNode text, List<IpAddress> addresses) {
        try {
            IpAddress address = IpAddress.parse(text.asText());
            if (addresses.size() < MAX_ADDRESSES && !addresses.contains(address)) {
                addresses.add(address);
            }
        } catch (IllegalArgumentException e) {
            // No address.
        }
    }
}
