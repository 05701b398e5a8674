package dev.holdfast.agent.cluster.peers;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.peer.ClusterSetting;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.host.StateFormat;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file in which {@link Membership} saves the members and the cluster-wide settings. It cannot be rebuilt without
 * the other hosts, so a damaged file is never overwritten. It is renamed to {@value #DAMAGED}, and its replacement records
 * that the settings are lost. The lock of {@link Membership} guards all changes.
 */
final class MembersFile {
    private static final Logger LOG = LoggerFactory.getLogger(MembersFile.class);
    private static final String NAME = "members";
    private static final String DAMAGED = NAME + ".damaged";

    /**
     * A copy with only the alert URL, so that a host which has lost its settings can still report that. It also shows
     * that a missing file has been lost.
     */
    private static final String FALLBACK = NAME + ".fallback";

    /** How much of the disk's reserve a write may use, which is enough for a full list. */
    private static final int MAX_BYTES = 64 << 10;

    /**
     * The content of the file.
     *
     * @param incomplete present and true from the loss of an earlier file until its settings are known again
     */
    record Content(
            Set<String> tokenIds,
            Set<String> retiredTokenIds,
            Set<String> vips,
            MemberList list,
            MemberList trusted,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Boolean> incomplete) {
        static final Content EMPTY =
                new Content(Set.of(), Set.of(), Set.of(), MemberList.EMPTY, MemberList.EMPTY, Optional.empty());

        private Content toFallback() {
            List<ClusterSetting> url = list.setting(SettingKey.ALERTS).stream().toList();
            return new Content(
                    tokenIds,
                    retiredTokenIds,
                    vips,
                    MemberList.EMPTY.withSettings(url),
                    MemberList.EMPTY,
                    Optional.empty());
        }

        /** Returns the values that decide whether this host may force a new cluster. */
        private List<String> safetySettings() {
            return list.settings().stream()
                    .filter(setting -> setting.key().isManagerOnly())
                    .map(ClusterSetting::value)
                    .toList();
        }
    }

    private final Supplier<StateDirectory> directory;
    private Content saved = Content.EMPTY;
    private Optional<Content> fallback = Optional.empty();
    private boolean mustSetAside;
    private boolean failing;
    private volatile boolean hasNewerFormat;
    private volatile boolean hasLostSettings;

    /** Why the policy or the witnesses in use are not the ones on disk. */
    private volatile Optional<String> saveError = Optional.empty();

    MembersFile(Supplier<StateDirectory> directory) {
        this.directory = directory;
    }

    Content load() {
        hasNewerFormat = StateFormat.isNewer(directory.get());
        fallback = directory.get().tryLoad(FALLBACK, Content.class);
        try {
            Optional<Content> content = directory.get().load(NAME, Content.class);
            if (content.isEmpty()
                    && (directory.get().exists(FALLBACK) || directory.get().exists(DAMAGED))) {
                throw new IOException(path() + " is missing");
            }
            saved = content.orElse(Content.EMPTY);
        } catch (IOException e) {
            LOG.error("Cannot read the cluster's settings: {}", StateDirectory.describeError(e));
            saved = fallback.orElse(Content.EMPTY);
            mustSetAside = true;
        }
        hasLostSettings = mustSetAside || saved.incomplete().orElse(false);
        return saved;
    }

    /** Saves the content, or else leaves the file as it was. */
    void save(Content content) throws IOException {
        if (mustSetAside) {
            if (directory.get().exists(NAME)) {
                directory.get().rename(NAME, DAMAGED);
            }
            mustSetAside = false;
        }
        // Members come and go all the time, so only a changed setting is worth a part of the reserve.
        if (content.list().settings().equals(saved.list().settings())) {
            directory.get().save(NAME, content);
        } else {
            directory.get().writeUsingReserve(MAX_BYTES, () -> directory.get().save(NAME, content));
        }
        saved = content;
        hasLostSettings = content.incomplete().orElse(false);
        boolean fallbackIsCurrent = fallback.isPresent() && fallback.get().equals(content.toFallback());
        if (!fallbackIsCurrent && directory.get().trySave(FALLBACK, content.toFallback())) {
            fallback = Optional.of(content.toFallback());
        }
        saveError = Optional.empty();
        failing = false;
    }

    /** Saves content that is used even if that fails, and returns whether it is on disk. */
    boolean trySave(Content content) {
        try {
            save(content);
            return true;
        } catch (IOException e) {
            String error = StateDirectory.describeError(e);
            boolean safetySettingsAreSaved = content.safetySettings().equals(saved.safetySettings());
            saveError = safetySettingsAreSaved ? Optional.empty() : Optional.of(error);
            if (!failing) {
                LOG.warn("Cannot save {}: {}", path(), error);
            }
            failing = true;
            return false;
        }
    }

    String path() {
        return directory.get().pathOf(NAME);
    }

    boolean hasLostSettings() {
        return hasLostSettings;
    }

    /** Returns why this host cannot rely on the policy and the witnesses. It does no I/O and needs no lock. */
    Optional<Finding> findProblem() {
        Finding finding = Finding.of(FindingCode.SETTINGS_UNRELIABLE, NAME);
        if (hasNewerFormat) {
            return Optional.of(finding.with("newerDirectory", directory.get().pathOf("")));
        }
        if (saveError.isPresent()) {
            return Optional.of(finding.with("file", path()).with("saveError", saveError));
        }
        return hasLostSettings ? Optional.of(finding.with("file", path())) : Optional.empty();
    }
}
