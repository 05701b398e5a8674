package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.EngineJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.host.LocalAddresses;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the {@link NodeAddresses}, and repeats them in a request. */
record DockerNodeAddresses(NodeAddresses before) {
    private static final Logger LOG = LoggerFactory.getLogger(DockerNodeAddresses.class);

    /** {@return the addresses in the engine's own file; empty if that can't be read} */
    static Optional<NodeAddresses> read(String dataFolder) {
        try {
            JsonNode state = EngineJson.JSON.readTree(
                    Path.of(dataFolder, "swarm/docker-state.json").toFile());
            return Optional.of(new NodeAddresses(
                    text(state, "ListenAddr"), text(state, "AdvertiseAddr"), text(state, "DataPathAddr")));
        } catch (IOException e) {
            LOG.warn(
                    "Swarm: if this node has a --listen-addr or --data-path-addr, it may lose them: cannot read {}",
                    e.getMessage());
            return Optional.empty();
        }
    }

    /** {@return the address fields of an init or a join} */
    ObjectNode request(InetAddress advertised, int port) {
        ObjectNode body = EngineJson.JSON
                .createObjectNode()
                .put("ListenAddr", new Endpoint(listenAddress(advertised).getHostAddress(), port).toString())
                .put("AdvertiseAddr", new Endpoint(advertised.getHostAddress(), port).toString());
        // The data path address may be missing only briefly: its link goes to a lost host, or its VPN is not up.
        return address(before.dataPath())
                        .filter(old -> isAdvertiseUnchanged(advertised) || isLocal(old))
                        .isPresent()
                ? body.put("DataPathAddr", before.dataPath())
                : body;
    }

    /** Never widens a listen address to the wildcard. If the node has moved, it uses the advertised address. */
    InetAddress listenAddress(InetAddress advertised) {
        return address(before.listen())
                .map(old -> isAdvertiseUnchanged(advertised) && isLocal(old) ? old : advertised)
                .orElse(InetAddress.ofLiteral(advertised instanceof Inet6Address ? "::" : "0.0.0.0"));
    }

    private boolean isAdvertiseUnchanged(InetAddress advertised) {
        return address(before.advertise()).filter(advertised::equals).isPresent();
    }

    private static Optional<InetAddress> address(String text) {
        return Optional.ofNullable(Endpoint.parse(text, Endpoint.SWARM_PORT)).map(Endpoint::address);
    }

    private static boolean isLocal(InetAddress address) {
        return LocalAddresses.ofThisHost().current().contains(address);
    }
}
