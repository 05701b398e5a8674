package dev.holdfast.keepalived;

import dev.holdfast.config.report.ConfigException;
import java.util.Optional;

/** Imports a text that comes from no file, and so can include none. */
final class TextImport {
    private TextImport() {}

    static KeepalivedImporter.ImportResult of(String name, String text) throws ConfigException {
        return KeepalivedImporter.validate(ConversionResult.of(
                name,
                text,
                new ImportContext(Optional.empty(), KeepalivedImporter.defaultConfigId(), Optional.empty())));
    }
}
