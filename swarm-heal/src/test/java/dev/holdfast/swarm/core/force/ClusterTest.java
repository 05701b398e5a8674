package dev.holdfast.swarm.core.force;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/** Marks a test method that takes a healthy {@link FakeCluster} as its parameter. */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Test
@ExtendWith(ClusterTest.Resolver.class)
public @interface ClusterTest {
    /** The number of managers in the cluster. */
    public int managers();

    /** Creates a new cluster for each test. */
    final class Resolver implements ParameterResolver {
        @Override
        public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
            return parameter.getParameter().getType() == FakeCluster.class;
        }

        @Override
        public FakeCluster resolveParameter(ParameterContext parameter, ExtensionContext context) {
            ClusterTest test = context.getRequiredTestMethod().getAnnotation(ClusterTest.class);
            return FakeCluster.withManagers(test.managers());
        }
    }
}
