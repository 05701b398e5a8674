package dev.holdfast.keepalived;

import dev.holdfast.config.keywords.Keywords;
import dev.holdfast.config.loader.ConfigFileReader;
import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The entry point through which the daemon and the command line load a configuration file. It detects whether
 * the file is Holdfast's own HOCON or a keepalived.conf, and delegates to {@link HoconLoader} or
 * {@link KeepalivedImporter}.
 */
public final class ConfigLoader {
    /** Matches line starts that only keepalived allows: its comments, preprocessor syntax and block names. */
    private static final Pattern KEEPALIVED_SYNTAX = Pattern.compile(
            "[!@~]|\\$\\w+=|include[rmwba]?\\s++(?!\"|\\w+\\()" + "|((static|vrrp|lvs|virtual_server)_\\w+)\\b");

    /** Matches {@code vrrp_instance NAME} at the start of any line. */
    private static final Pattern VRRP_INSTANCE = Pattern.compile("(?m)^\\h*+vrrp_instance\\h++[^\\s={:]");

    private ConfigLoader() {}

    /**
     * Loads a HOCON file or a keepalived.conf. The format is detected from the content.
     *
     * @throws ConfigException if the file is unreadable or invalid; it lists all errors
     */
    public static LoadedConfig load(Path file) throws ConfigException {
        return load(file, HoconLoader.ofThisHost());
    }

    private static LoadedConfig load(Path file, HoconLoader loader) throws ConfigException {
        // Read the file only once, because it may be a pipe.
        String text = ConfigFileReader.read(file);
        return isKeepalived(text)
                ? KeepalivedImporter.load(KeepalivedImporter.convertText(file, text), loader)
                : loader.load(file, text);
    }

    /** Returns whether {@link #load(Path)} treats the file as a keepalived.conf; false if it is unreadable. */
    public static boolean isKeepalived(Path file) {
        try {
            return isKeepalived(ConfigFileReader.read(file));
        } catch (ConfigException e) {
            return false;
        }
    }

    /** Returns whether the text declares a {@code vrrp_instance} or begins with keepalived syntax. */
    static boolean isKeepalived(String text) {
        if (VRRP_INSTANCE.matcher(text).find()) {
            return true;
        }
        Optional<String> firstStatement = text.lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty() && !line.startsWith("#") && !line.startsWith("//"))
                .findFirst();
        return firstStatement.filter(ConfigLoader::isKeepalivedStatement).isPresent();
    }

    private static boolean isKeepalivedStatement(String line) {
        if (KEEPALIVED_SYNTAX.matcher(line).lookingAt()) {
            return true;
        }
        String firstWord = line.split("[\\s{]", 2)[0];
        if (firstWord.startsWith("holdfast")) {
            // Spare the usual configuration the time that loading the keywords takes.
            return false;
        }
        // Both formats have the keyword "include".
        return Keywords.find(Keywords.Block.TOP, firstWord)
                .filter(keyword -> !keyword.name().equals("include"))
                .isPresent();
    }

    /**
     * Loads a configuration for validation only. A secret that this process cannot read is a warning, not an error.
     *
     * @throws ConfigException if the file is unreadable or invalid; it lists all errors
     */
    public static LoadedConfig loadForCheck(Path file) throws ConfigException {
        return load(file, HoconLoader.ofThisHost().forCheck());
    }

    /**
     * Loads a keepalived.conf for validation only, like {@link #loadForCheck(Path)}.
     *
     * @param configId the host name that selects keepalived's conditional {@code @name} lines
     */
    public static LoadedConfig loadKeepalivedForCheck(Path keepalivedConf, String configId) throws ConfigException {
        return KeepalivedImporter.load(
                KeepalivedImporter.convert(keepalivedConf, configId),
                HoconLoader.ofThisHost().forCheck());
    }

    /**
     * Loads a keepalived.conf. Errors and warnings refer to its lines, not to the converted HOCON.
     *
     * @param configId the host name that selects keepalived's conditional {@code @name} lines
     */
    public static LoadedConfig loadKeepalived(Path keepalivedConf, String configId) throws ConfigException {
        return KeepalivedImporter.load(KeepalivedImporter.convert(keepalivedConf, configId), HoconLoader.ofThisHost());
    }
}
