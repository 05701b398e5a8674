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
import dev.holdfast.config.loader.ConfigFileReader;
import dev.holdfast.config.loader.EffectiveSettings;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.keepalived.ConfigLoader;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.vrrp.engine.advertisement.ObservedAdvertisement;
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
 * Generates the configuration file of a container from its {@link EnvironmentSettings}. If a Holdfast cluster already
 * owns the VIP, this works like {@code holdfast join}, and otherwise like {@code holdfast init}.
 *
 * <p>Hosts that start at the same time all find the VIP unused, and must still end up with matching settings. The
 * virtual router ID is therefore derived from the VIP, and the priority from the host's own IP address, rather than
 * from the advertisements that a host happens to see.
 *
 * <p>The file is rewritten only when a variable has changed. When the container restarts, for example after a reboot or
 * during a recovery, this class therefore needs neither the network nor another host.
 *
 * @param file the configuration that the agent will read
 */
record EnvironmentSetup(Output output, Path file, Map<String, String> environment) {
    private static final String HEADER =
            "# Generated from the HOLDFAST_ variables. Edits may be lost when they change. Checksum: ";

    /** Brings the file up to date. If the agent must not start, prints the reason and returns false. */
    boolean write() throws ConfigException, InterruptedException {
        try {
            EnvironmentSettings settings = EnvironmentSettings.read(environment);
            String header = HEADER + settings.checksum() + "\n";
            if (!Files.exists(file) || !ConfigFileReader.read(file).startsWith(header)) {
                write(settings, header);
            }
            return true;
        } catch (IllegalArgumentException | InitRefusedException | EngineException | GeneralSecurityException e) {
            // The wizard's errors refer to a command-line option, but a container is configured with variables.
            output.err()
                    .println("error: "
                            + String.valueOf(e.getMessage())
                                    .replace("--interface NAME", Variable.INTERFACE.toString()));
        } catch (IOException e) {
            output.err().println("error: cannot write " + file + ": " + StateDirectory.describeError(e));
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
        Optional<RecoveryPolicy> policy = settings.get(Variable.POLICY, EffectiveSettings::parsePolicy);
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
            // The ID that was copied from the cluster or the previous file may differ from the one that the variables
            // yield. A new host with the same variables would then choose the wrong ID if no MASTER is running.
            findRouter(draft.check().config(), vip)
                    .map(InstanceSpec::virtualRouterId)
                    .filter(actual -> actual != id)
                    .ifPresent(actual -> output.err()
                            .println("warning: set " + Variable.VIRTUAL_ROUTER_ID + "=" + actual
                                    + " on all hosts. This cluster uses that ID, which a new host"
                                    + " cannot discover while the other hosts are down"));
            draft.commit();
        }
        Optional<URI> previousAlerts = previous.flatMap(config -> config.local().initialAlertUrl());
        if (previousAlerts.isPresent() && !previousAlerts.equals(alerts)) {
            output.err()
                    .println(
                            "warning: " + Variable.ALERTS
                                    + " only sets the initial alert URL. To change it on all hosts, run: sudo holdfast set alerts URL");
        }
    }

    /**
     * Adds the policy to the draft. Prints a warning if the draft, which was copied from this host's previous file or
     * from the cluster, already has a different initial policy.
     */
    private void writePolicy(RecoveryPolicy policy, ConfigDraft draft) throws ConfigException, IOException {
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

    /**
     * Returns the text on which the new configuration is based. There are four cases, in this order:
     *
     * <ol>
     *   <li>The VIP, the virtual router ID and the token are unchanged: the previous file is kept.
     *   <li>A Holdfast cluster owns the VIP: this host joins it and copies its settings.
     *   <li>No host owns the VIP, but the previous file has it: that file is kept.
     *   <li>Otherwise, new settings are created. If another VRRP router owns the VIP, they are copied from its
     *       advertisements.
     * </ol>
     */
    private String chooseText(EnvironmentSettings settings, ClusterSecret secret, Optional<HoldfastConfig> previous)
            throws ConfigException, GeneralSecurityException, InitRefusedException, InterruptedException, IOException {
        HostSurvey host = HostSurvey.collectWithoutDocker();
        VipAddress vip = settings.get(Variable.VIP, text -> InitDefaults.parseVip(text, host))
                .orElseThrow();
        InterfaceInfo nic = wizard(settings, host).chooseInterface(vip);
        int priority =
                settings.get(Variable.PRIORITY, InitDefaults::parsePriority).orElseGet(() -> choosePriority(nic, vip));
        // The previous file's VRRP instance for this VIP. It is ignored if the VIP's prefix length has changed.
        Optional<InstanceSpec> previousRouter = previous.flatMap(config -> findRouter(config, vip.address()))
                .filter(router ->
                        router.addresses().stream().anyMatch(own -> own.prefixLength() == vip.prefixLength()));
        int id = settings.get(Variable.VIRTUAL_ROUTER_ID, InitWizard::parseRouterId)
                .or(() -> previousRouter.map(InstanceSpec::virtualRouterId))
                .orElseGet(() -> InitDefaults.routerIdOf(vip.address()));
        if (previousRouter.isPresent()
                && previousRouter.get().virtualRouterId() == id
                && previous.orElseThrow().peers().secrets().contains(secret)) {
            // None of the settings that all hosts must share has changed.
            return reusePreviousText(previousRouter.get(), nic, priority, id);
        }
        InitWizard.VipLocation location;
        try {
            location = wizard(settings, host).chooseVip(/* force= */ false);
        } catch (InitRefusedException e) {
            // These two refusals mean that a Holdfast cluster seems to own the VIP, so this host joins it (case 2). Any
            // other refusal is a real error.
            if (e.refusal() != InitRefusal.CLUSTER_RUNS && e.refusal() != InitRefusal.ADVERTISEMENTS_SIGNED) {
                throw e;
            }
            join(vip.address(), nic, priority, secret);
            // Joining has written the cluster's settings to the file.
            return ConfigFileReader.read(file);
        }

        requireUnused(id, location);
        if (previousRouter.isPresent() && location.master().isEmpty()) {
            // No host owns the VIP, so assume that the other hosts are down and will return with the same settings.
            return reusePreviousText(previousRouter.get(), nic, priority, id);
        }
        InitWizard wizard =
                wizard(settings, host, "--virtual-router-id=" + id, "--nodes=" + host.hostName() + "=" + priority);
        // An existing MASTER, such as keepalived, would not accept signed advertisements, and both hosts would claim
        // the VIP. Signing is therefore required from the start only if there is no such MASTER.
        return HostCommands.adapt(wizard.collectSettings(location).text()) + "holdfast.peers.sign-adverts = "
                + (location.master().isPresent() ? "auto" : "always");
    }

    private static Optional<InstanceSpec> findRouter(HoldfastConfig config, IpAddress vip) {
        return config.vrrp().specs().stream()
                .filter(router -> router.addresses().stream()
                        .anyMatch(own -> own.address().equals(vip)))
                .findFirst();
    }

    /** Returns the previous file's text, with overrides for the interface, the priority and the router ID. */
    private String reusePreviousText(InstanceSpec router, InterfaceInfo nic, int priority, int id)
            throws ConfigException {
        return ConfigFileReader.read(file).replaceFirst("^" + HEADER + ".*\n", "")
                + "holdfast.vrrp.instances.\"%s\" { interface = \"%s\", priority = %d, virtual-router-id = %d }\n"
                        .formatted(router.name(), nic.name(), priority, id);
    }

    /**
     * Creates the wizard of {@code holdfast init} without prompts, and passes it the VIP and interface variables as
     * command-line options.
     *
     * @param more additional command-line options
     */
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
        // --token-file only suppresses the prompts here. The token itself is passed to join() below.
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

    /**
     * Fails if an unrelated router already uses the virtual router ID. While no MASTER owns the VIP, every
     * advertisement on the network is from an unrelated router. Choosing a free ID automatically would be unsafe,
     * because another host might see different routers and choose a different ID.
     */
    private static void requireUnused(int id, InitWizard.VipLocation location) throws InitRefusedException {
        for (ObservedAdvertisement advertisement : location.advertisements()) {
            if (location.master().isEmpty() && advertisement.virtualRouterId() == id) {
                throw new InitRefusedException(
                        InitRefusal.ID_TAKEN,
                        advertisement.source() + " already uses virtual router ID " + id + " for other addresses. Set "
                                + Variable.VIRTUAL_ROUTER_ID
                                + " to a different number from 1 to 255, the same on all hosts");
            }
        }
    }

    /**
     * Warns about variables that have no effect, because the container has its own configuration file and that file
     * does not refer to them.
     */
    void warnAboutUnusedVariables() {
        try {
            String text = Files.isRegularFile(file) ? ConfigFileReader.read(file) : "";
            EnvironmentSettings.names().stream()
                    .filter(name -> !environment.getOrDefault(name, "").isEmpty() && !text.contains(name))
                    .forEach(name ->
                            output.err().println("warning: " + name + " is ignored, because " + file + " exists"));
            output.err().flush();
        } catch (ConfigException e) {
            // The file is unreadable. Loading it later reports the error.
        }
    }
}
