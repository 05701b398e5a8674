package dev.holdfast.agent.findings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigResolveOptions;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Reads the texts of the findings from this package's resources. Each {@link FindingCode} has a file
 * {@code catalog/CODE.conf} with its description, its message (see {@link Wording}) and its runbook. A file is read
 * when a finding with its code is first shown, so a command only pays for the findings that it prints.
 */
public final class Catalog {
    private static final Config SHARED = parse("shared.conf");
    private static final Map<String, Wording> WORDINGS = new ConcurrentHashMap<>();

    private Catalog() {}

    /** Returns the entry of a code, with its references to {@code shared.conf} resolved. */
    public static Config entry(FindingCode code) {
        return read(fileOf(code));
    }

    static Wording wording(FindingCode code) {
        return wording(fileOf(code));
    }

    static Wording wording(String file) {
        return WORDINGS.computeIfAbsent(file, _ -> new Wording(read(file)));
    }

    static Config read(String file) {
        return parse(file).withFallback(SHARED).resolve(ConfigResolveOptions.noSystem());
    }

    private static String fileOf(FindingCode code) {
        return "catalog/" + code.label() + ".conf";
    }

    private static Config parse(String file) {
        try (InputStream in = Catalog.class.getResourceAsStream(file)) {
            if (in == null) {
                throw new IllegalStateException(file + " is missing from this build");
            }
            return ConfigFactory.parseString(
                    new String(in.readAllBytes(), StandardCharsets.UTF_8),
                    ConfigParseOptions.defaults().setOriginDescription(file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
