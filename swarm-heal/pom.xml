<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.holdfast</groupId>
    <artifactId>holdfast</artifactId>
    <version>1.0.0-rc.2</version>
  </parent>
  <artifactId>swarm-heal</artifactId>
  <name>Holdfast: Swarm self-healing</name>

  <properties>
    <!-- The simulations run long enough to benefit from the optimizing JIT compiler. -->
    <holdfast.tests.compiler>-XX:+TieredCompilation</holdfast.tests.compiler>
    <!-- A single test JVM warms up only once, and leaves a core free for other modules. -->
    <holdfast.tests.jvms>1</holdfast.tests.jvms>
    <!-- This is earlier than the usual package phase, so that "mvn test" has the fixtures too. -->
    <holdfast.fixtures.phase>process-test-classes</holdfast.fixtures.phase>
  </properties>

  <dependencies>
    <dependency>
      <groupId>com.github.docker-java</groupId>
      <artifactId>docker-java-api</artifactId>
    </dependency>
    <dependency>
      <groupId>com.github.docker-java</groupId>
      <artifactId>docker-java-transport-httpclient5</artifactId>
      <exclusions>
        <!-- JNA is only needed on Windows and before Java 16, which added Unix sockets. -->
        <exclusion>
          <groupId>net.java.dev.jna</groupId>
          <artifactId>jna</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.datatype</groupId>
      <artifactId>jackson-datatype-jdk8</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <!-- Compile time only: docker-java's transport uses these annotations, and javac warns without them. -->
    <dependency>
      <groupId>org.immutables</groupId>
      <artifactId>value-annotations</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!-- The agent's tests of the findings build their Swarms with this module's test fixtures. -->
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>fixtures</id>
            <phase>${holdfast.fixtures.phase}</phase>
            <goals>
              <goal>test-jar</goal>
            </goals>
            <configuration>
              <includes>
                <include>**/*.class</include>
              </includes>
              <archive>
                <addMavenDescriptor>false</addMavenDescriptor>
              </archive>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- ./dev test runs tests that are already compiled, so its Maven processes stop after the compile phase. -->
    <profile>
      <id>already-compiled</id>
      <activation>
        <property>
          <name>maven.main.skip</name>
        </property>
      </activation>
      <properties>
        <holdfast.fixtures.phase>compile</holdfast.fixtures.phase>
      </properties>
    </profile>
  </profiles>
</project>
