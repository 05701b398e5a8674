import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeModel;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.attribute.StackMapTableAttribute;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.jar.JarOutputStream;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Makes the image's jars, and with them its AOT cache, smaller.
 *
 * <ul>
 *   <li>Classes lose the names of their local variables. Only our own keep their line numbers.
 *   <li>Of some large libraries only the classes stay that the other jars name, directly or through each other.
 *   <li>picocli is compiled for Java 5, and an AOT cache takes no classes that old. They get the stack maps of Java 8.
 *   <li>HttpClient would keep ten thousand domains in memory, for cookies that no Docker engine sends. The list is left out.
 *   <li>SLF4J uses the system class loader to load our provider. Its own loader is null on the boot class path.
 *   <li>logback stays as it is, because its licence sets conditions for changed copies.
 * </ul>
 */
final class RewriteJars {
    /** Not Netty's epoll and Unix jars: its native library looks their classes up. */
    private static final Pattern PARTLY_USED =
            Pattern.compile("(bc|httpc|micrometer-|netty-(buffer|common|resolver|transport)-\\d).*");

    /** With dots it is a name for reflection. Bouncy Castle has those for its security provider, which is not used. */
    private static final Pattern CLASS_NAME =
            Pattern.compile("(org/bouncycastle|org.apache.hc|io.micrometer|io.netty)[\\w/.$]+");

    private static final int FIRST_WITH_STACK_MAPS = ClassFile.JAVA_6_VERSION;
    private static final ClassFile COMPACT = ClassFile.of(
            ClassFile.DebugElementsOption.DROP_DEBUG,
            ClassFile.ConstantPoolSharingOption.NEW_POOL,
            ClassFile.StackMapsOption.DROP_STACK_MAPS);

    private RewriteJars() {}

    /** usage: java RewriteJars.java FOLDER */
    public static void main(String[] arguments) throws IOException {
        List<Path> jars;
        try (Stream<Path> files = Files.list(Path.of(arguments[0]))) {
            jars = files.filter(file -> file.toString().endsWith(".jar")).toList();
        }
        Set<String> unused = unusedClasses(jars);
        for (Path jar : jars) {
            String name = jar.getFileName().toString();
            if (name.startsWith("bc")) {
                // Without the signature, which no longer fits.
                rewrite(jar, entry -> entry.matches("org/.*\\.class") && !unused.contains(entry));
            } else if (!name.startsWith("logback-")) {
                rewrite(jar, entry -> !unused.contains(entry) && !entry.startsWith("org/publicsuffix/"));
            }
        }
    }

    private static Set<String> unusedClasses(List<Path> jars) throws IOException {
        Map<String, byte[]> unused = new HashMap<>();
        Deque<byte[]> users = new ArrayDeque<>();
        for (Path path : jars) {
            boolean partlyUsed = PARTLY_USED.matcher(path.getFileName().toString()).matches();
            try (JarFile jar = new JarFile(path.toFile(), false)) {
                for (JarEntry entry : Collections.list(jar.entries())) {
                    String name = entry.getName();
                    if (partlyUsed && name.endsWith(".class")) {
                        unused.put(name, jar.getInputStream(entry).readAllBytes());
                    } else if (name.endsWith(".class") || name.startsWith("META-INF/services/")) {
                        users.add(jar.getInputStream(entry).readAllBytes());
                    }
                }
            }
        }
        while (!users.isEmpty()) {
            CLASS_NAME
                    .matcher(new String(users.remove(), StandardCharsets.ISO_8859_1))
                    .results()
                    .map(name -> unused.remove(name.group().replace('.', '/') + ".class"))
                    .filter(Objects::nonNull)
                    .forEach(users::add);
        }
        return unused.keySet();
    }

    private static void rewrite(Path path, Predicate<String> stays) throws IOException {
        Path rewritten = path.resolveSibling(path.getFileName() + ".new");
        try (JarFile jar = new JarFile(path.toFile(), false);
                JarOutputStream out = new JarOutputStream(Files.newOutputStream(rewritten))) {
            ClassFile format = ClassFile.of(
                    ClassFile.StackMapsOption.GENERATE_STACK_MAPS,
                    ClassFile.ClassHierarchyResolverOption.of(
                            ClassHierarchyResolver.ofResourceParsing(name -> open(jar, name))
                                    .orElse(ClassHierarchyResolver.defaultResolver())));
            for (JarEntry entry : Collections.list(jar.entries())) {
                if (!stays.test(entry.getName())) {
                    continue;
                }
                byte[] content = jar.getInputStream(entry).readAllBytes();
                JarEntry copy = new JarEntry(entry.getName());
                copy.setTimeLocal(entry.getTimeLocal());
                out.putNextEntry(copy);
                String name = entry.getName();
                if (name.equals("org/slf4j/LoggerFactory.class")) {
                    content = withSystemClassLoader(format, content);
                }
                out.write(name.endsWith(".class") ? compact(name, modern(format, content)) : content);
            }
        }
        Files.move(rewritten, path, StandardCopyOption.REPLACE_EXISTING);
    }

    /** Copies the stack maps: to compute them takes the classes of optional libraries. */
    private static byte[] compact(String name, byte[] content) {
        ClassFile format = name.startsWith("dev/holdfast/")
                ? COMPACT
                : COMPACT.withOptions(ClassFile.LineNumbersOption.DROP_LINE_NUMBERS);
        return format.transformClass(format.parse(content), ClassTransform.transformingMethods((method, element) -> {
            if (element instanceof CodeModel body) {
                method.transformCode(
                        body,
                        CodeTransform.endHandler(code -> body.findAttribute(Attributes.stackMapTable())
                                .ifPresent(maps -> code.with(StackMapTableAttribute.of(maps.entries())))));
            } else {
                method.with(element);
            }
        }));
    }

    private static byte[] withSystemClassLoader(ClassFile format, byte[] content) {
        ClassDesc loader = ClassDesc.of("java.lang.ClassLoader");
        return format.transformClass(format.parse(content), ClassTransform.transformingMethodBodies((code, element) -> {
            if (element instanceof InvokeInstruction call && call.name().equalsString("getClassLoader")) {
                code.pop().invokestatic(loader, "getSystemClassLoader", MethodTypeDesc.of(loader));
            } else {
                code.with(element);
            }
        }));
    }

    private static byte[] modern(ClassFile format, byte[] content) {
        ClassModel model = format.parse(content);
        if (model.majorVersion() >= FIRST_WITH_STACK_MAPS) {
            return content;
        }
        // Code that is handed on element by element gets new stack maps.
        return format.transformClass(
                model,
                ClassTransform.transformingMethodBodies((code, element) -> code.with(element))
                        .andThen((type, element) -> {
                            if (element instanceof ClassFileVersion) {
                                type.withVersion(ClassFile.JAVA_8_VERSION, 0);
                            } else {
                                type.with(element);
                            }
                        }));
    }

    private static InputStream open(JarFile jar, ClassDesc name) {
        String descriptor = name.descriptorString();
        JarEntry entry = jar.getJarEntry(descriptor.substring(1, descriptor.length() - 1) + ".class");
        try {
            return entry == null ? null : jar.getInputStream(entry);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
