package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;

import java.util.ArrayList;
import java.util.List;

/** A web server on port 80 of every node, which can be made to stop listening while its container keeps running. */
public final class WebSwarm {
    /** Keeps httpd running, except while the file {@code /off} exists. Its PID is in {@code /pid}. */
    private static final String SERVER =
            "hostname >/index.html; while :; do [ -e /off ] || { httpd -f -h / & echo $! >/pid; wait; }; sleep 1; done";

    private final Dockerd manager;
    private final Host client;

    /** Deploys the service, and waits until the client reaches it on each node. The first engine must be a manager. */
    public WebSwarm(List<Dockerd> engines, Host client) {
        this.manager = engines.getFirst();
        this.client = client;
        List<String> options = new ArrayList<>(Swarm.AT_PORT_80_OF_EACH_HOST);
        options.add("--stop-signal=KILL");
        Swarm.createService(manager, "page", options, "sh", "-c", SERVER);
        engines.forEach(engine -> awaitPort(engine, 80));
    }

    /** Runs a second global service, on port 9100 of this node only. */
    public void exporterOnlyOn(Dockerd engine) {
        if (Swarm.services(manager).contains("exporter")) {
            manager.docker("service", "rm", "exporter");
        }
        Swarm.createWebService(
                manager,
                "exporter",
                List.of(
                        "--mode=global",
                        "--publish=published=9100,target=80,mode=host",
                        "--constraint=node.hostname==" + engine.host().name()));
        awaitPort(engine, 9100);
    }

    /** Closes port 80 on one node. */
    public void stopListening(Dockerd engine) {
        inContainer(engine, "touch /off; kill $(cat /pid)");
    }

    /** Undoes {@link #stopListening}. */
    public void listen(Dockerd engine) {
        inContainer(engine, "rm /off");
        awaitPort(engine, 80);
    }

    private static void inContainer(Dockerd engine, String script) {
        engine.docker(
                "exec", engine.docker("ps", "-q", "--filter=name=page").strip(), "/bin/busybox", "sh", "-c", script);
    }

    private void awaitPort(Dockerd engine, int port) {
        String url = "http://" + engine.host().address() + ":" + port + "/";
        waitFor(url + " to answer").until(() -> client.succeeds("curl", "-s", "-m", "1", "--noproxy", "*", url));
    }
}
