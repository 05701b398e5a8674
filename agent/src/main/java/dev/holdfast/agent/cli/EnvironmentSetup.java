package dev.holdfast.agent.cli;

import dev.holdfast.agent.cli.init.ConfigDraft;
import dev.holdfast.agent.cli.init.EnvironmentSettings;
import dev.holdfast.agent.cli.init.EnvironmentSettings.Variable;
import dev.holdfast.agent.cli.init.InitDefaults;
import dev.holdfast.agent.cli.init.JoinClient;
import dev.holdfast.agent.cli.init.PolicyChoice;
import dev.holdfast.agent.cluster.survey.HostSurvey;
import dev.holdfast.agent.cluster.survey.InitRefusedException;
import dev.holdfast.agent.cluster.survey.InitRefusedException.InitRefusal;
import dev.holdfast.agent.runtime.DefaultPaths;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.loader.EffectiveSettings;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.keepalived.ConfigLoader;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.vrrp.engine.advert.ObservedAdvert;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.net.IpAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.ParseResult;

/**
 * Configures a container from its {@link EnvironmentSettings}: as {@code join} does if a cluster has the address, and
 * as {@code init} does otherwise. Hosts that start together all find the address free, so the virtual router id and the
 * priority follow from the addresses, and not from what a host sees.
 *
 * <p>The file is written only when a variable has changed. A start after a boot or in a heal thus needs neither the
 * network nor another host.
 *
 * @param file the configuration that the agent will read
 */
record EnvironmentSetup(Output output, Path file, Map<String, String> environment) {
    private static final String HEADER =
            "# Generated from the HOLDFAST_ variables. Edits may be lost when they change. Checksum: ";

    /** Brings the file up to date. Returns false, and says why, if the agent must not start. */
    boolean write() throws ConfigException, InterruptedException {
        try {
            EnvironmentSettings settings = EnvironmentSettings.read(environment);
            String header = HEADER + settings.checksum() + "\n";
            if (!Files.exists(file) || !Files.readString(file).startsWith(header)) {
                write(settings, header);
            }
            return true;
        } catch (IllegalArgumentException | InitRefusedException | EngineException | GeneralSecurityException e) {
            output.err()
                    .println("error: "
                            + String.valueOf(e.getMessage())
                                    .replace("--interface NAME", Variable.INTERFACE.toString()));
        } catch (IOException e) {
            output.err().println("error: cannot write " + file + ": " + StateFolder.describeError(e));
        } finally {
            output.err().flush();
            output.out().flush();
        }
        return false;
    }

    private void write(EnvironmentSettings settings, String header)
            throws ConfigException, GeneralSecurityException, InitRefusedException, InterruptedException, IOException {
        ClusterSecret secret =
                settings.get(Variable.TOKEN, ClusterSecret::parse).orElseThrow();
        Optional<URI> alerts = settings.get(Variable.ALERTS, EffectiveSettings::parseSharedAlertUrl)
                .flatMap(url -> url);
        Optional<HealMode> policy = settings.get(Variable.POLICY, EffectiveSettings::parsePolicy);
        IpAddress vip =
                settings.get(Variable.VIP, VipAddress::parse).orElseThrow().address();
        int id = settings.get(Variable.VIRTUAL_ROUTER_ID, InitWizard::parseRouterId)
                .orElseGet(() -> InitDefaults.routerIdOf(vip));
        Optional<HoldfastConfig> previous = loadPrevious();
        try (ConfigDraft draft = new ConfigDraft(file, header + chooseText(settings, secret, previous))) {
            draft.setSecret(secret);
            alerts.ifPresent(url -> draft.set("alerts.initial-url", url.toString()));
            if (policy.isPresent()) {
                writePolicy(policy.get(), draft);
            }
            findRouter(draft.check().config(), vip)
                    .map(InstanceSpec::virtualRouterId)
                    .filter(actual -> actual != id)
                    .ifPresent(actual -> output.err()
                            .println("warning: set " + Variable.VIRTUAL_ROUTER_ID + "=" + actual
                                    + " on all hosts. This cluster uses that ID, which a new host"
                                    + " cannot discover while the other hosts are down"));
            draft.commit();
        }
        Optional<URI> formerAlerts = previous.flatMap(config -> config.local().initialAlertUrl());
        if (formerAlerts.isPresent() && !formerAlerts.equals(alerts)) {
            output.err()
                    .println(
                            "warning: " + Variable.ALERTS
                                    + " only sets the initial alert URL. To change it on all hosts, run: sudo holdfast set alerts URL");
        }
    }

    /** Warns if the draft, which stems from this host's previous file or from the cluster, has another policy. */
    private void writePolicy(HealMode policy, ConfigDraft draft) throws ConfigException, IOException {
        if (draft.check()
                .config()
                .local()
                .initialPolicy()
                .filter(former -> former != policy)
                .isPresent()) {
            output.err()
                    .println(HostCommands.adapt("warning: " + Variable.POLICY
                            + " only sets the initial policy, and this cluster already has one. To change it on all hosts, run: sudo holdfast set policy "
                            + policy.label()));
        }
        new PolicyChoice(policy).writeTo(draft);
    }

    private Optional<HoldfastConfig> loadPrevious() {
        try {
            return Optional.of(ConfigLoader.loadForCheck(file).config());
        } catch (ConfigException e) {
            return Optional.empty();
        }
    }

    /** Returns the settings of whoever holds the address, else those that this host had for it, else new ones. */
    private String chooseText(EnvironmentSettings settings, ClusterSecret secret, Optional<HoldfastConfig> previous)
            throws ConfigException, GeneralSecurityException, InitRefusedException, InterruptedException, IOException {
        HostSurvey host = HostSurvey.collectWithoutDocker();
        VipAddress vip = settings.get(Variable.VIP, text -> InitDefaults.parseVip(text, host))
                .orElseThrow();
        InterfaceInfo nic = wizard(settings, host).chooseInterface(vip);
        int priority =
                settings.get(Variable.PRIORITY, InitDefaults::parsePriority).orElseGet(() -> choosePriority(nic, vip));
        Optional<InstanceSpec> known = previous.flatMap(config -> findRouter(config, vip.address()))
                .filter(router ->
                        router.addresses().stream().anyMatch(own -> own.prefixLength() == vip.prefixLength()));
        int id = settings.get(Variable.VIRTUAL_ROUTER_ID, InitWizard::parseRouterId)
                .or(() -> known.map(InstanceSpec::virtualRouterId))
                .orElseGet(() -> InitDefaults.routerIdOf(vip.address()));
        if (known.isPresent()
                && known.get().virtualRouterId() == id
                && previous.orElseThrow().peers().secrets().contains(secret)) {
            // Nothing has changed on which the hosts must agree.
            return keep(known.get(), nic, priority, id);
        }
        InitWizard.VipLocation location;
        try {
            location = wizard(settings, host).chooseVip(/* force= */ false);
        } catch (InitRefusedException e) {
            if (e.refusal() != InitRefusal.CLUSTER_RUNS && e.refusal() != InitRefusal.ADVERTS_SIGNED) {
                throw e;
            }
            join(vip.address(), nic, priority, secret);
            return Files.readString(file);
        }

        requireUnused(id, location);
        if (known.isPresent() && location.master().isEmpty()) {
            // The other hosts are only away, and will be back with these settings.
            return keep(known.get(), nic, priority, id);
        }
        InitWizard wizard =
                wizard(settings, host, "--virtual-router-id=" + id, "--nodes=" + host.hostName() + "=" + priority);
        // Beside a keepalived, signed adverts would make two holders.
        return HostCommands.adapt(wizard.collectSettings(location).text()) + "holdfast.peers.sign-adverts = "
                + (location.master().isPresent() ? "auto" : "always");
    }

    private static Optional<InstanceSpec> findRouter(HoldfastConfig config, IpAddress vip) {
        return config.vrrp().specs().stream()
                .filter(router -> router.addresses().stream()
                        .anyMatch(own -> own.address().equals(vip)))
                .findFirst();
    }

    private String keep(InstanceSpec router, InterfaceInfo nic, int priority, int id) throws IOException {
        return Files.readString(file).replaceFirst("^" + HEADER + ".*\n", "")
                + "holdfast.vrrp.instances.\"%s\" { interface = \"%s\", priority = %d, virtual-router-id = %d }\n"
                        .formatted(router.name(), nic.name(), priority, id);
    }

    private InitWizard wizard(EnvironmentSettings settings, HostSurvey host, String... more) {
        List<String> options = new ArrayList<>(List.of(more));
        options.add("--yes");
        for (Variable variable : List.of(Variable.VIP, Variable.INTERFACE)) {
            settings.get(variable, value -> variable.option() + "=" + value).ifPresent(options::add);
        }
        return new InitWizard(output, parse(new InitCommand(output, DefaultPaths.KEEPALIVED_CONF), options), host);
    }

    private void join(IpAddress vip, InterfaceInfo nic, int priority, ClusterSecret secret)
            throws ConfigException, GeneralSecurityException, InitRefusedException, InterruptedException, IOException {
        JoinCommand join = new JoinCommand(output, DefaultPaths.KEEPALIVED_CONF);
        // With --token-file it asks nothing.
        List<String> options =
                List.of(vip.toString(), "--token-file=-", "--interface=" + nic.name(), "--priority=" + priority);
        try (JoinClient client = new JoinClient(
                new InetSocketAddress(vip.toInetAddress(), HoldfastConfig.PeersConfig.DEFAULT_PORT), secret)) {
            join.join(parse(join, options), client, secret, file, /* keepSettings= */ false);
        }
    }

    private static ParseResult parse(Subcommand command, List<String> arguments) {
        return new CommandLine(command.spec()).parseArgs(arguments.toArray(String[]::new));
    }

    private static int choosePriority(InterfaceInfo nic, VipAddress vip) {
        return nic.addresses().stream()
                .map(VipAddress::address)
                .filter(own -> own.family() == vip.address().family())
                .findFirst()
                .map(InitDefaults::priorityOf)
                .orElseThrow(
                        () -> new IllegalArgumentException("this host has no IP address of its own on " + nic.name()));
    }

    /** Another free id is no way out of a collision, because the next host might not see the same routers. */
    private static void requireUnused(int id, InitWizard.VipLocation location) throws InitRefusedException {
        for (ObservedAdvert advert : location.adverts()) {
            if (location.master().isEmpty() && advert.virtualRouterId() == id) {
                throw new InitRefusedException(
                        InitRefusal.ID_TAKEN,
                        advert.source() + " already uses virtual router ID " + id + " for other addresses. Set "
                                + Variable.VIRTUAL_ROUTER_ID
                                + " to a different number from 1 to 255, the same on all hosts");
            }
        }
    }

    /** Warns of variables that have no effect, because the container has a file of its own that does not substitute them. */
    void warnOfUnusedVariables() {
        try {
            String text = Files.isRegularFile(file) ? Files.readString(file) : "";
            EnvironmentSettings.names().stream()
                    .filter(name -> !environment.getOrDefault(name, "").isEmpty() && !text.contains(name))
                    .forEach(name ->
                            output.err().println("warning: " + name + " is ignored, because " + file + " exists"));
            output.err().flush();
        } catch (IOException e) {
            // The loader names the fault.
        }
    }
}
