package dev.holdfast.keepalived;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Writes indented HOCON, and records the line of the keepalived.conf that each key comes from. */
final class HoconWriter {
    private static final int WIDTH = 100;
    private static final Pattern BARE = Pattern.compile("[A-Za-z][A-Za-z0-9_-]*");
    private static final Pattern BARE_KEY = Pattern.compile("[A-Za-z0-9_-]+");
    // These words need quotes, because HOCON would read them as a boolean, as null or as an include.
    private static final Set<String> RESERVED = Set.of("true", "false", "null", "yes", "no", "on", "off", "include");

    private final StringBuilder out = new StringBuilder();
    private final List<String> path = new ArrayList<>();
    private final Map<String, Source> sources = new LinkedHashMap<>();

    /** A value in HOCON syntax, and the line that it comes from. */
    record Item(String rendered, Source source) {
        /** Returns a name or an address without its quotes. Escape sequences are not decoded. */
        String unquoted() {
            return rendered.replace("\"", "");
        }
    }

    void comment(String text) {
        indent().append("# ").append(text.replaceAll("\\p{Cc}", "?")).append('\n');
    }

    void open(String key) {
        indent().append(key(key)).append(" {\n");
        path.add(key(key));
    }

    void open(String key, Source source) {
        open(key);
        sources.put(String.join(".", path), source);
    }

    void close() {
        path.removeLast();
        indent().append("}\n");
    }

    void put(String key, Item value) {
        sources.put(fullPath(key), value.source());
        indent().append(key(key)).append(" = ").append(value.rendered()).append('\n');
    }

    void putIfSet(String key, @Nullable Item value) {
        if (value != null) {
            put(key, value);
        }
    }

    /** Writes each of the keys that has a value, in the order of {@code keys}. */
    void putAll(List<String> keys, Map<String, Item> values) {
        for (String key : keys) {
            putIfSet(key, values.get(key));
        }
    }

    /** Writes an object that contains the named sections, unless there are none. */
    <S> void putSections(String key, Map<String, S> sections, Consumer<S> write) {
        if (!sections.isEmpty()) {
            open(key);
            sections.values().forEach(write);
            close();
        }
    }

    void putListIfAny(String key, List<Item> items) {
        if (!items.isEmpty()) {
            putList(key, items);
        }
    }

    /** Writes a list, on a single line if it fits. */
    void putList(String key, List<Item> items) {
        String full = fullPath(key);
        for (int i = 0; i < items.size(); i++) {
            sources.putIfAbsent(full, items.get(i).source());
            sources.put(full + "[" + i + "]", items.get(i).source());
        }
        String line = String.join(", ", items.stream().map(Item::rendered).toList());
        int start = out.length();
        indent().append(key(key)).append(" = [");
        if (out.length() - start + line.length() < WIDTH) {
            out.append(line).append("]\n");
            return;
        }
        out.append('\n');
        path.add(key);
        items.forEach(item -> indent().append(item.rendered()).append('\n'));
        path.removeLast();
        indent().append("]\n");
    }

    private String fullPath(String key) {
        return String.join(".", path) + (path.isEmpty() ? "" : ".") + key(key);
    }

    private StringBuilder indent() {
        return out.append("  ".repeat(path.size()));
    }

    /** Returns a key in HOCON syntax, quoted only if necessary. */
    static String key(String key) {
        return BARE_KEY.matcher(key).matches() && !key.equals("include") ? key : quote(key);
    }

    /** Returns a string in HOCON syntax, quoted only if necessary. */
    static String string(String text) {
        return BARE.matcher(text).matches() && !RESERVED.contains(text) ? text : quote(text);
    }

    static String quote(String text) {
        StringBuilder quoted = new StringBuilder("\"");
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            switch (c) {
                case '"', '\\' -> quoted.append('\\').append(c);
                default -> {
                    if (c < 0x20 || c == 0x7F || Character.isSurrogate(c)) {
                        quoted.append(String.format("\\u%04x", (int) c));
                    } else {
                        quoted.append(c);
                    }
                }
            }
        }
        return quoted.append('"').toString();
    }

    Map<String, Source> sources() {
        return sources;
    }

    @Override
    public String toString() {
        return out.toString();
    }
}
