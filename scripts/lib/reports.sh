# shellcheck shell=bash
# Reads Surefire's test reports.

remove_reports() {
  rm -rf -- */target/surefire-reports
}

# Prints the totals from the test reports of all modules.
count_tests() {
  find . -path '*/target/surefire-reports/TEST-*.xml' -print0 | xargs -0 -r sed -n 's/^<testsuite .*/&/p' | awk '
    function attribute(name) { return match($0, " " name "=\"[0-9]+") ? substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3) + 0 : 0 }
    { tests += attribute("tests"); failed += attribute("failures") + attribute("errors"); skipped += attribute("skipped") }
    END { printf "%d passed, %d failed, %d skipped\n", tests - failed - skipped, failed, skipped }'
}

slowest_tests() {
  echo 'The slowest tests:'
  find . -path '*/target/surefire-reports/TEST-*.xml' -print0 \
    | xargs -0 -r sed -n 's/^ *<testcase name="\([A-Za-z0-9_]*\)[^"]*" classname="[^"]*\.\([^".]*\)" time="\([0-9]*\).*/\3 \2#\1/p' \
    | sort -rn | awk 'NR <= 10 { printf "%6d s  %s\n", $1, $2 }'
}
