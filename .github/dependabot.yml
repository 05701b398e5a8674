version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      minor-updates:
        update-types: [minor, patch]
    # See pom.xml for why these versions are excluded.
    ignore:
      - dependency-name: org.apache.httpcomponents.client5:httpclient5
        versions: ["[5.7,)"]
      - dependency-name: org.apache.maven.plugins:maven-surefire-plugin
        versions: ["[3.7,)"]
      - dependency-name: org.codehaus.mojo:exec-maven-plugin
        versions: ["[3.7,)"]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
