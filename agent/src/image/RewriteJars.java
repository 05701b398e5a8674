import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.constant.ClassDesc;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.jar.JarOutputStream;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Rewrites three libraries for the image.
 *
 * <ul>
 *   <li>picocli is compiled for Java 5, and an AOT cache takes no classes that old. They get the stack maps of Java 8.
 *   <li>HttpClient would keep ten thousand domains in memory, for cookies that no Docker engine sends. The list is left out.
 *   <li>Of Bouncy Castle only the classes stay that our classes refer to, directly or through each other.
 * </ul>
 */
final class RewriteJars {
    private static final Pattern BOUNCY_CASTLE = Pattern.compile("org/bouncycastle/[\\w/$]+");
    private static final int FIRST_WITH_STACK_MAPS = ClassFile.JAVA_6_VERSION;

    private RewriteJars() {}

    /** usage: java RewriteJars.java FOLDER */
    public static void main(String[] arguments) throws IOException {
        List<Path> jars;
        try (Stream<Path> files = Files.list(Path.of(arguments[0]))) {
            jars = files.filter(file -> file.toString().endsWith(".jar")).toList();
        }
        Set<String> used = usedOfBouncyCastle(jars);
        for (Path jar : jars) {
            String name = jar.getFileName().toString();
            if (name.startsWith("picocli-")) {
                rewrite(jar, _ -> true);
            } else if (name.startsWith("httpclient5-")) {
                rewrite(jar, entry -> !entry.startsWith("org/publicsuffix/"));
            } else if (name.startsWith("bc")) {
                rewrite(jar, used::contains);
            }
        }
    }

    private static Set<String> usedOfBouncyCastle(List<Path> jars) throws IOException {
        Map<String, byte[]> library = new HashMap<>();
        Deque<byte[]> users = new ArrayDeque<>();
        for (Path path : jars) {
            try (JarFile jar = new JarFile(path.toFile(), false)) {
                for (JarEntry entry : Collections.list(jar.entries())) {
                    if (entry.getName().startsWith("org/bouncycastle/")) {
                        library.put(entry.getName(), jar.getInputStream(entry).readAllBytes());
                    } else if (entry.getName().startsWith("dev/holdfast/")) {
                        users.add(jar.getInputStream(entry).readAllBytes());
                    }
                }
            }
        }
        Set<String> used = new HashSet<>();
        while (!users.isEmpty()) {
            BOUNCY_CASTLE
                    .matcher(new String(users.remove(), StandardCharsets.ISO_8859_1))
                    .results()
                    .map(name -> name.group() + ".class")
                    .filter(name -> library.containsKey(name) && used.add(name))
                    .forEach(name -> users.add(library.get(name)));
        }
        return used;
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
                out.write(entry.getName().endsWith(".class") ? modern(format, content) : content);
            }
        }
        Files.move(rewritten, path, StandardCopyOption.REPLACE_EXISTING);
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
