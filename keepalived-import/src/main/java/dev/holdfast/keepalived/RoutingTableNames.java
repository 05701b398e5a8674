package dev.holdfast.keepalived;

import dev.holdfast.config.report.ConfigException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** The names that iproute2 gives routing tables on this host. They are read on first use. */
final class RoutingTableNames {
    private static final Path FOLDER = Path.of("/etc/iproute2");
    private static final Pattern ENTRY = Pattern.compile("(?m)^\\h*(\\d\\w*)\\h+([^\\s#]+)");

    private final ImportContext context;
    private final Map<String, String> numbers = new HashMap<>();
    private boolean loaded;

    RoutingTableNames(ImportContext context) {
        this.context = context;
    }

    /** The number of a table, or the name itself if it is unknown. */
    String number(String name) {
        if (!loaded) {
            loaded = true;
            context.files().ifPresent(this::load);
        }
        return numbers.getOrDefault(name, name);
    }

    private void load(ImportContext.FileText texts) {
        List<Path> files = new ArrayList<>(IncludeFiles.files(FOLDER, "rt_tables.d/*.conf", new WorkLimit()));
        files.addFirst(FOLDER.resolve("rt_tables"));
        for (Path file : files) {
            try {
                ENTRY.matcher(texts.read(file))
                        .results()
                        .forEach(entry -> numbers.putIfAbsent(entry.group(2), entry.group(1)));
            } catch (ConfigException e) {
                // The file is optional. A route with an unknown table gets its own warning.
            }
        }
    }
}
