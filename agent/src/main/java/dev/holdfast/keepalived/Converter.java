package dev.holdfast.keepalived;

import dev.holdfast.config.keywords.Keywords;
import dev.holdfast.config.keywords.Keywords.Block;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.Position;
import dev.holdfast.keepalived.GarpOptions.GarpGroup;
import dev.holdfast.keepalived.HoconWriter.Item;
import dev.holdfast.keepalived.Preprocessor.Line;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Converts one keepalived.conf to HOCON. The text passes through {@link Preprocessor} and {@link KeepalivedParser}.
 * This class then reads the top-level statements, delegates each named block to a {@link NamedSection}, and finally
 * writes all of them with a {@link HoconWriter}.
 *
 * <p>The conversion reproduces how keepalived interprets the file, including its mistakes, because a host that read the
 * file differently from its keepalived peers could become a second MASTER. Each statement that is not converted is
 * reported to {@link Diagnostics}.
 */
final class Converter {

    private final String file;
    private final ImportContext context;
    private final Diagnostics diagnostics;
    private final ValueParser values;

    private final ProtocolOptions protocol;
    private SortedSet<Position> linesForOtherHosts = new TreeSet<>();
    private Optional<String> routerId = Optional.empty();
    private Optional<String> vmacPrefix = Optional.empty();
    private Optional<Item> version = Optional.empty();
    private Optional<Item> startupDelay = Optional.empty();
    private Optional<Item> group4 = Optional.empty();
    private Optional<Item> group6 = Optional.empty();
    private Optional<Item> scriptUser;
    private Optional<Item> scriptWriters = Optional.empty();
    private final Map<String, ScriptSection> scripts = new LinkedHashMap<>();
    private final Map<String, InstanceSection> instances = new LinkedHashMap<>();
    private final Map<String, GroupSection> groups = new LinkedHashMap<>();
    private final InterfaceDelays interfaceDelays = new InterfaceDelays();
    private final GarpOptions garp;
    private final List<GarpGroup> garpGroups = new ArrayList<>();
    private final Map<Position, String> omissions = new TreeMap<>();

    Converter(String file, ImportContext context) {
        this.file = file;
        this.context = context;
        this.scriptUser = context.scriptUser()
                .map(user -> new Item(HoconWriter.string(user), new Source(Position.of(file), "script_user")));
        this.diagnostics = new Diagnostics(file);
        this.values = new ValueParser(diagnostics);
        this.protocol = ProtocolOptions.global(diagnostics, values);
        this.garp = new GarpOptions(diagnostics, values);
    }

    ConversionResult convert(String text) {
        Preprocessor preprocessor = new Preprocessor(file, context, diagnostics);
        List<Line> lines = preprocessor.read(text);
        linesForOtherHosts = preprocessor.linesForOtherHosts();
        List<Statement> statements = KeepalivedParser.parse(lines, diagnostics);
        if (!statements.isEmpty()
                && statements.stream().noneMatch(statement -> Keywords.isKnown(statement.keyword()))) {
            diagnostics.fault(
                    FaultReason.NOT_FOUND,
                    Position.of(file),
                    "vrrp_instance",
                    "",
                    "this file is not a keepalived.conf");
        }
        // Global definitions also apply to the blocks above them.
        for (Statement statement : statements) {
            if (statement.keyword().equals("global_defs")) {
                readGlobals(statement);
            }
        }
        if (scriptUser.isEmpty()) {
            // With enable_script_security, the default user is keepalived_script even if the host has no such user.
            scriptUser = scriptWriters.map(security -> new Item(ImportContext.DEFAULT_SCRIPT_USER, security.source()));
        }
        for (Statement statement : statements) {
            switch (statement.keyword()) {
                case "global_defs" -> {}
                case "vrrp_script" ->
                    addSection(
                            scripts,
                            statement,
                            name -> new ScriptSection(
                                    diagnostics, values, name, statement, scriptUser, context.cannotRun()));
                case "vrrp_sync_group" ->
                    addSection(
                            groups,
                            statement,
                            name -> new GroupSection(diagnostics, values, name, statement, scriptUser, scripts));
                case "vrrp_instance" ->
                    addSection(
                            instances,
                            statement,
                            name -> new InstanceSection(
                                    diagnostics, values, name, statement, vmacPrefix, scriptUser, scripts));
                case "interface_up_down_delays" -> interfaceDelays.read(statement, diagnostics);
                case "garp_group" -> garpGroups.add(new GarpGroup(diagnostics, values, statement));
                case "static_ipaddress", "static_routes", "static_rules" -> skipStaticBlock(statement);
                default -> skip(statement);
            }
        }
        HoconWriter writer = write();
        return new ConversionResult(
                file, writer.toString(), diagnostics.faults(), diagnostics.warnings(), writer.sources());
    }

    /** Skips static addresses, routes or rules, and warns that the host will lose them when keepalived stops. */
    private void skipStaticBlock(Statement block) {
        List<String> entries = block.inner().stream().map(Statement::text).toList();
        omissions.put(block.at(), block.keyword());
        diagnostics.warnQuirk(
                new Source(block.at(), block.keyword()),
                "is ignored, so this host will lose these entries when keepalived stops; move them to the host's"
                        + " network configuration: "
                        + String.join(", ", entries));
    }

    private void skip(Statement statement) {
        String keyword = statement.keyword();
        diagnostics.reportUnconverted(statement, keyword, Block.TOP);
        omissions.put(statement.at(), keyword);
        // Also warn about the known keywords inside the block.
        for (Statement inner : statement.inner()) {
            Keywords.blockOf(keyword)
                    .flatMap(block -> Keywords.find(block, inner.keyword()))
                    .ifPresent(known -> diagnostics.warnNotConverted(
                            inner.at(), keyword + ": " + known.name(), "is ignored along with its block"));
        }
    }

    private Optional<String> readSectionName(Statement statement) {
        String keyword = statement.keyword();
        if (statement.block() == null) {
            diagnostics.fault(FaultReason.MISSING, statement.at(), keyword, "", "NAME and a block { ... }");
            return Optional.empty();
        }
        int names = statement.arguments().size();
        if (names == 0 || (names > 1 && !keyword.equals("vrrp_script"))) {
            diagnostics.warnQuirk(
                    new Source(statement.at(), keyword),
                    "is ignored, as in keepalived: it needs exactly one name" + describeLostAddresses(statement));
            return Optional.empty();
        }
        if (names > 1) {
            diagnostics.warnNotConverted(statement.at(), keyword, "has more than one name; only the first is used");
        }
        String original = statement.arguments().getFirst().text();
        String name = ValueParser.name(original);
        if (!name.equals(original)) {
            diagnostics.warnNotConverted(
                    statement.at(),
                    keyword,
                    "the name \"" + original + "\" is changed to " + name
                            + ", which is also the name that hooks receive");
        }
        return Optional.of(name);
    }

    private void readGlobals(Statement globals) {
        if (globals.block() == null) {
            diagnostics.fault(FaultReason.MISSING, globals.at(), "global_defs", "", "a block { ... }");
            return;
        }
        for (Statement statement : globals.block()) {
            String label = "global_defs: " + statement.keyword();
            if (statement.text().matches("router_id|script_user")) {
                diagnostics.warnNotConverted(statement.at(), label, "has no value and is ignored, as in keepalived");
                continue;
            }
            if (protocol.read(statement, label)) {
                continue;
            }
            switch (statement.keyword()) {
                case "vrrp_mcast_group4" ->
                    group4 =
                            TransportOptions.validateGroup(diagnostics, values.string(statement, label), IpFamily.IPV4);
                case "vrrp_mcast_group6" ->
                    group6 =
                            TransportOptions.validateGroup(diagnostics, values.string(statement, label), IpFamily.IPV6);
                case "vrrp_version" -> version = values.number(statement, label);
                case "vrrp_startup_delay" -> startupDelay = values.duration(statement, label);
                case "vmac_prefix" -> vmacPrefix = values.word(statement, label);
                case "script_user" -> scriptUser = values.scriptUser(statement, label);
                case "enable_script_security" ->
                    scriptWriters = Optional.of(new Item("root", new Source(statement.at(), label)));
                case "router_id" -> {
                    routerId = values.word(statement, label);
                    diagnostics.warnNotConverted(
                            statement.at(),
                            label,
                            "is only a label in keepalived, and is often the same on all hosts; set holdfast.node to"
                                    + " name this host");
                }
                default -> {
                    if (readGarpOption(statement, label)) {
                        continue;
                    }
                    diagnostics.reportUnconverted(statement, label, Block.GLOBAL_DEFS);
                    omissions.put(statement.at(), statement.keyword());
                }
            }
        }
    }

    private boolean readGarpOption(Statement statement, String label) {
        String keyword = statement.keyword();
        return keyword.startsWith("vrrp_")
                && Keywords.find(Block.GLOBAL_DEFS, keyword).isPresent()
                && garp.read(keyword.substring("vrrp_".length()), statement, label);
    }

    /**
     * Reads a named block and adds it to {@code sections}. Like keepalived, skips a second block with the same name.
     */
    private <S> void addSection(Map<String, S> sections, Statement block, Function<String, S> read) {
        Optional<String> name = readSectionName(block);
        if (name.filter(sections::containsKey).isEmpty()) {
            name.ifPresent(found -> sections.put(found, read.apply(found)));
            return;
        }
        diagnostics.warnQuirk(
                new Source(block.at(), block.keyword() + " " + name.get()),
                "is ignored, as in keepalived: an earlier block has this name" + describeLostAddresses(block));
    }

    /**
     * Returns a suffix for the warning about an ignored instance, which lists its VIPs; empty if the block has none.
     */
    private static String describeLostAddresses(Statement block) {
        String addresses = block.inner().stream()
                .filter(line -> line.keyword().startsWith("virtual_ipaddress"))
                .flatMap(line -> line.inner().stream())
                .map(Statement::keyword)
                .collect(Collectors.joining(", "));
        return addresses.isEmpty() ? "" : "; this host will never own " + addresses;
    }

    private HoconWriter write() {
        scripts.values().removeIf(section -> section.cannotRun().isPresent());
        // Groups and weights are resolved last, because a group may be defined before or after its members.
        Set<String> ungrouped = new HashSet<>(instances.keySet());
        groups.values().removeIf(group -> !group.keepMembers(instances.keySet(), ungrouped));
        instances.forEach((name, instance) -> {
            if (instance.isOwner()) {
                groups.values().stream()
                        .filter(group -> group.hasMember(name))
                        .forEach(group -> group.clearWeights(name + " has priority 255, which never changes"));
                instance.ignoreWeights("it has a weight, but priority 255 never changes");
            } else if (groups.values().stream().anyMatch(group -> group.ignoresWeightsOf(name))) {
                instance.ignoreWeights(
                        "it has a weight, but weights in a sync group require sync_group_tracking_weight");
            }
        });
        HoconWriter writer = new HoconWriter();
        writer.comment("Converted from a keepalived.conf. Line numbers refer to the original file.");
        if (!linesForOtherHosts.isEmpty()) {
            writer.comment("Converted for the host " + context.configId() + "; skipped lines for other hosts: "
                    + linesForOtherHosts.stream()
                            .map(diagnostics::describePosition)
                            .collect(Collectors.joining(", ")));
        }
        diagnostics.writeOmissionComments(writer, omissions);
        writer.open("holdfast");
        routerId.ifPresent(label -> {
            writer.comment("keepalived's router_id is only a label. Holdfast uses the hostname, unless you set:");
            writer.comment("node = " + HoconWriter.quote(label));
        });
        writer.open("vrrp");
        version.ifPresent(number -> writer.put("version", number));
        startupDelay.ifPresent(time -> writer.put("startup-delay", time));
        // Without enable_script_security, keepalived runs even world-writable scripts as root. That is not carried
        // over.
        scriptWriters.ifPresent(writers -> writer.put("script-writers", writers));
        interfaceDelays.write(writer);
        InstanceSection.Globals globals = new InstanceSection.Globals(
                version.map(Item::rendered).orElse("2"), protocol, garp, garpGroups, group4, group6);
        writer.putSections("instances", instances, section -> section.write(writer, globals));
        writer.putSections("groups", groups, section -> section.write(writer));
        writer.putSections("scripts", scripts, section -> section.write(writer));
        writer.close();
        writer.comment("Swarm self-healing is enabled by default, with the guarded policy. To disable it, set:");
        writer.comment("swarm.enabled = false");
        writer.close();
        return writer;
    }
}
