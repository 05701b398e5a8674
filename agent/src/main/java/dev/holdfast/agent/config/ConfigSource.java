package dev.holdfast.agent.config;

import dev.holdfast.config.report.ConfigException;
import java.nio.file.Path;

/** Loads a configuration for this host, in either notation. */
public final class ConfigSource {
    private ConfigSource() {}

    /**
     * Loads a file, which may also be a keepalived.conf: its first line tells.
     *
     * @throws ConfigException with all faults
     */
    public static LoadedConfig load(Path file) throws ConfigException {
        return load(file, ConfigLoader.ofThisHost());
    }

    private static LoadedConfig load(Path file, ConfigLoader loader) throws ConfigException {
        // Once: a pipe has its text only once.
        String text = ConfigText.read(file);
        return Importer.isKeepalived(text)
                ? Importer.load(Importer.convertText(file, text), loader)
                : loader.load(file, text);
    }

    /** Whether {@link #load(Path)} takes a file for a keepalived.conf; false if it can't be read. */
    public static boolean isKeepalived(Path file) {
        try {
            return Importer.isKeepalived(ConfigText.read(file));
        } catch (ConfigException e) {
            return false;
        }
    }

    /**
     * Loads a configuration only to judge it: keys of signed adverts may be where this process can't read them.
     *
     * @throws ConfigException with all faults
     */
    public static LoadedConfig judge(Path file) throws ConfigException {
        return load(file, ConfigLoader.ofThisHost().toJudge());
    }

    /** As {@link #judge(Path)}, of a keepalived.conf. */
    public static LoadedConfig judgeKeepalived(Path keepalivedConf) throws ConfigException {
        return judgeKeepalived(keepalivedConf, Importer.defaultConfigId());
    }

    /**
     * As {@link #judgeKeepalived(Path)}, for a host that goes by another name.
     *
     * @param configId what the {@code @id} lines of the file are held against
     */
    public static LoadedConfig judgeKeepalived(Path keepalivedConf, String configId) throws ConfigException {
        return Importer.load(
                Importer.convert(keepalivedConf, configId),
                ConfigLoader.ofThisHost().toJudge());
    }

    /**
     * Loads a keepalived.conf; faults and warnings cite its lines.
     *
     * @throws ConfigException with all faults
     */
    public static LoadedConfig loadKeepalived(Path keepalivedConf) throws ConfigException {
        return loadKeepalived(keepalivedConf, Importer.defaultConfigId());
    }

    /**
     * As {@link #loadKeepalived(Path)}, for a host that goes by another name.
     *
     * @param configId what the {@code @id} lines of the file are held against
     */
    public static LoadedConfig loadKeepalived(Path keepalivedConf, String configId) throws ConfigException {
        return Importer.load(Importer.convert(keepalivedConf, configId), ConfigLoader.ofThisHost());
    }
}
