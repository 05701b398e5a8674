package dev.holdfast.agent.config;

import dev.holdfast.config.report.ConfigException;
import dev.holdfast.keepalived.Keywords;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** Loads a configuration for this host, from HOCON or from a keepalived.conf. */
public final class ConfigLoader {
    private static final Pattern KEEPALIVED = Pattern.compile(
            "[!@~]|\\$\\w+=|include[rmwba]?\\s++(?!\"|\\w+\\()" + "|((static|vrrp|lvs|virtual_server)_\\w+)\\b");

    private static final Pattern INSTANCE = Pattern.compile("(?m)^\\h*+vrrp_instance\\h++[^\\s={:]");

    private ConfigLoader() {}

    /**
     * Loads a HOCON file or a keepalived.conf. The text decides the format.
     *
     * @throws ConfigException with all faults
     */
    public static LoadedConfig load(Path file) throws ConfigException {
        return load(file, HoconLoader.ofThisHost());
    }

    private static LoadedConfig load(Path file, HoconLoader loader) throws ConfigException {
        // A pipe can be read only once.
        String text = ConfigFileReader.read(file);
        return isKeepalived(text)
                ? KeepalivedImporter.load(KeepalivedImporter.convertText(file, text), loader)
                : loader.load(file, text);
    }

    /** Whether {@link #load(Path)} treats the file as a keepalived.conf; false if it can't be read. */
    public static boolean isKeepalived(Path file) {
        try {
            return isKeepalived(ConfigFileReader.read(file));
        } catch (ConfigException e) {
            return false;
        }
    }

    /** Whether a text is a keepalived.conf rather than HOCON. An instance decides, or else the first line that is not a comment. */
    static boolean isKeepalived(String text) {
        return INSTANCE.matcher(text).find()
                || text.lines()
                        .map(String::strip)
                        .filter(line -> !line.isEmpty() && !line.startsWith("#") && !line.startsWith("//"))
                        .findFirst()
                        .filter(line -> KEEPALIVED.matcher(line).lookingAt()
                                || Keywords.find(Keywords.Block.TOP, line.split("[\\s{]", 2)[0])
                                        .filter(keyword -> !keyword.name().equals("include"))
                                        .isPresent())
                        .isPresent();
    }

    /**
     * Loads a configuration only to check it. Secrets that this process can't read cause only a warning.
     *
     * @throws ConfigException with all faults
     */
    public static LoadedConfig loadForCheck(Path file) throws ConfigException {
        return load(file, HoconLoader.ofThisHost().forCheck());
    }

    /**
     * Like {@link #loadForCheck(Path)}, for a keepalived.conf.
     *
     * @param configId the name that {@code @id} lines are compared with
     */
    public static LoadedConfig loadKeepalivedForCheck(Path keepalivedConf, String configId) throws ConfigException {
        return KeepalivedImporter.load(
                KeepalivedImporter.convert(keepalivedConf, configId),
                HoconLoader.ofThisHost().forCheck());
    }

    /**
     * Loads a keepalived.conf; faults and warnings cite its lines.
     *
     * @param configId the name that {@code @id} lines are compared with
     */
    public static LoadedConfig loadKeepalived(Path keepalivedConf, String configId) throws ConfigException {
        return KeepalivedImporter.load(KeepalivedImporter.convert(keepalivedConf, configId), HoconLoader.ofThisHost());
    }
}
