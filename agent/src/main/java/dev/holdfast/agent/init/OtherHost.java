package dev.holdfast.agent.init;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A host that an agent knows.
 *
 * @param addresses its own ones, at most eight
 * @param name empty if its agent does not answer
 * @param priority for the address that was asked about; 0 if it has no part in it or does not answer
 */
public record OtherHost(List<IpAddress> addresses, String name, int priority) {
    private static final int PORT = 9651;
    private static final int MOST_BYTES = 4 << 20;
    private static final int MOST_HOSTS = 64;
    private static final int MOST_ADDRESSES = 8;
    /** An agent waits four seconds for the others. */
    private static final Duration LIMIT = Duration.ofSeconds(5);

    /** Copies the list. */
    public OtherHost {
        addresses = List.copyOf(addresses);
    }

    /** Asks the agent that has a virtual address for all hosts that it knows, itself first; none if no agent answers there. */
    public static List<OtherHost> knownTo(IpAddress vip) throws InterruptedException {
        String host = vip.family() == IpFamily.IPV6 ? "[" + vip + "]" : vip.toString();
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + host + ":" + PORT + "/api/v1/cluster"))
                .header("User-Agent", "holdfast")
                .build();
        HttpClient client = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .followRedirects(HttpClient.Redirect.NEVER)
                .proxy(HttpClient.Builder.NO_PROXY)
                .connectTimeout(Duration.ofSeconds(1))
                .build();
        try {
            Future<HttpResponse<byte[]>> answer =
                    client.sendAsync(request, BodyHandlers.limiting(BodyHandlers.ofByteArray(), MOST_BYTES));
            byte[] body = answer.get(LIMIT.toMillis(), TimeUnit.MILLISECONDS).body();
            return read(new ObjectMapper().readTree(body), vip);
        } catch (ExecutionException | TimeoutException | IOException e) {
            return List.of();
        } finally {
            client.shutdownNow();
        }
    }

    /** The answer is not trusted, so this reads only addresses, numbers and a name to compare. */
    static List<OtherHost> read(JsonNode cluster, IpAddress vip) {
        List<OtherHost> hosts = new ArrayList<>();
        for (JsonNode agent : cluster.path("agents")) {
            if (hosts.size() == MOST_HOSTS) {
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

    /** The agent that was asked calls its own host "this host". */
    private static void add(JsonNode text, List<IpAddress> addresses) {
        try {
            IpAddress address = IpAddress.parse(text.asText());
            if (addresses.size() < MOST_ADDRESSES && !addresses.contains(address)) {
                addresses.add(address);
            }
        } catch (IllegalArgumentException e) {
            // No address.
        }
    }
}
