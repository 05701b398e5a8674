package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.nonEmpty;
import static dev.holdfast.swarm.docker.DockerJson.text;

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

/**
 * Preserves a node's {@code --listen-addr} and {@code --data-path-addr} across a forced recovery or a rejoin. Docker
 * resets the options that the request omits (see {@code Cluster.Init} in Moby) and does not report them in its API, so
 * they are read from its state file.
 *
 * @param previous the options that the node has used until now
 */
record DockerNodeAddresses(NodeAddresses previous) {
    private static final Logger LOG = LoggerFactory.getLogger(DockerNodeAddresses.class);

    /** Reads the options from {@code docker-state.json}. The result is empty if the file is unreadable. */
    static Optional<NodeAddresses> read(String dataRoot) {
        try {
            JsonNode state = DockerJson.JSON.readTree(HostFiles.ofThisHost()
                    .resolve(Path.of(dataRoot, "swarm/docker-state.json"))
                    .toFile());
            return Optional.of(new NodeAddresses(
                    nonEmpty(text(state, "ListenAddr")),
                    nonEmpty(text(state, "AdvertiseAddr")),
                    nonEmpty(text(state, "DataPathAddr"))));
        } catch (IOException e) {
            LOG.warn(
                    "Swarm: a custom --listen-addr or --data-path-addr of this node may be lost;" + " cannot read {}",
                    e.getMessage());
            return Optional.empty();
        }
    }

    /** Creates the body of a Swarm init or join request, with the address fields filled in. */
    ObjectNode createRequestBody(InetAddress advertised, int port) {
        ObjectNode body = DockerJson.JSON
                .createObjectNode()
                .put("ListenAddr", new Endpoint(listenAddress(advertised).getHostAddress(), port).toString())
                .put("AdvertiseAddr", new Endpoint(advertised.getHostAddress(), port).toString());
        // Unless the node's advertised address has changed, keep the data path address even if no interface has it
        // right now. Its link may lead to a failed host, or its VPN may not be up yet.
        Optional<InetAddress> dataPath = parseAddress(previous.dataPath());
        if (dataPath.isPresent() && (isAdvertiseUnchanged(advertised) || isLocal(dataPath.get()))) {
            body.put("DataPathAddr", previous.dataPath().orElseThrow());
        }
        return body;
    }

    /**
     * Chooses the listen address. The previous one is kept if this host still has it and the advertised address is
     * unchanged. Otherwise the advertised address replaces it, so that a node that listened on one address never starts
     * to listen on all. The wildcard is the default if no previous address is known.
     */
    InetAddress listenAddress(InetAddress advertised) {
        return parseAddress(previous.listen())
                .map(old -> isAdvertiseUnchanged(advertised) && isLocal(old) ? old : advertised)
                .orElse(InetAddress.ofLiteral(advertised instanceof Inet6Address ? "::" : "0.0.0.0"));
    }

    private boolean isAdvertiseUnchanged(InetAddress advertised) {
        return parseAddress(previous.advertise()).filter(advertised::equals).isPresent();
    }

    private static Optional<InetAddress> parseAddress(Optional<String> text) {
        return text.flatMap(address -> Endpoint.parse(address, Endpoint.SWARM_PORT))
                .flatMap(Endpoint::address);
    }

    private static boolean isLocal(InetAddress address) {
        return LocalAddresses.ofThisHost().current().contains(address);
    }
}
