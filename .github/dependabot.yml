version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      minor-updates:
        update-types: [minor, patch]
    # See pom.xml for why this version is excluded.
    ignore:
      - dependency-name: org.apache.httpcomponents.client5:httpclient5
        versions: ["[5.7,)"]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
