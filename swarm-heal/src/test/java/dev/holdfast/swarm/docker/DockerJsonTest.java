package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Checks {@link DockerJson#FIELDS} against the production bytecode. The getter of a field that is missing from that
 * map silently returns null, which looks exactly like a value that Docker omitted.
 */
class DockerJsonTest {
    private static final JavaClasses PRODUCTION_CLASSES = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackagesOf(DockerJson.class);

    @Test
    void bindsFieldOfEveryGetterThatIsCalled() {
        List<JavaAccess<?>> getterCalls = PRODUCTION_CLASSES.stream()
                .flatMap(type -> type.getAccessesFromSelf().stream())
                .filter(access -> access.getName().matches("(get|is)[A-Z].*"))
                .filter(access -> findRestrictedType(access.getTargetOwner()).isPresent())
                .toList();

        assertThat(getterCalls).isNotEmpty();
        assertThat(getterCalls)
                .filteredOn(call -> !readsBoundField(call))
                .extracting(JavaAccess::getDescription)
                .as("calls of getters whose field is missing from DockerJson.FIELDS")
                .isEmpty();
    }

    /** Returns the key of {@code FIELDS} for a type, which is the type itself or else Holdfast's subclass of it. */
    private static Optional<Class<?>> findRestrictedType(JavaClass owner) {
        Set<Class<?>> types = DockerJson.FIELDS.keySet();
        return types.stream()
                .filter(owner::isEquivalentTo)
                .findFirst()
                .or(() -> types.stream()
                        .filter(type -> owner.isEquivalentTo(type.getSuperclass()))
                        .findFirst());
    }

    private static boolean readsBoundField(JavaAccess<?> call) {
        Class<?> type = findRestrictedType(call.getTargetOwner()).orElseThrow();
        List<BeanPropertyDefinition> properties = DockerJson.JSON
                .getSerializationConfig()
                .introspect(DockerJson.JSON.constructType(type))
                .findProperties();
        return properties.stream()
                .filter(property ->
                        property.hasGetter() && property.getGetter().getName().equals(call.getName()))
                .anyMatch(property -> DockerJson.FIELDS.get(type).contains(property.getName()));
    }
}
