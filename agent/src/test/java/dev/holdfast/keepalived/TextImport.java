package dev.holdfast.keepalived;

import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import java.util.Map;
import java.util.Optional;

/** Imports a text that comes from no file, and so can include none. */
final class TextImport {
    private TextImport() {}

    static KeepalivedImporter.ImportResult of(String name, String text) throws ConfigException {
        ImportContext context = context(Optional.empty(), KeepalivedImporter.defaultConfigId(), Optional.empty());
        ConversionResult conversion = ConversionResult.of(name, text, context);
        LoadedConfig loaded = KeepalivedImporter.loadForAnyHost(conversion);
        return new KeepalivedImporter.ImportResult(conversion.hocon(), loaded.warnings());
    }

    /** Returns the context of a host that can run everything, and has no environment. */
    static ImportContext context(Optional<ImportContext.FileText> files, String configId, Optional<String> scriptUser) {
        return new ImportContext(files, configId, scriptUser, (_, _) -> Optional.empty(), Map.of());
    }
}
