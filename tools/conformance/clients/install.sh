#!/usr/bin/env bash
# Installs Kafka's own client, librdkafka and franz-go into $dir, and sets $classes to Java's class path. The tests in this
# folder source it at the root of the repository.

dir=$PWD/target/clients
mkdir -p "$dir"
[ -x "$dir/python/bin/python" ] || python3 -m venv "$dir/python"
"$dir/python/bin/pip" -q --disable-pip-version-check install confluent-kafka==2.16.2
go build -C tools/conformance/clients/franz-go -o "$dir/franz-go" .
go build -C tools/conformance/clients/franz-go -o "$dir/franz-go-gateway" ./gateway
classes=$(tools/scripts/cluster classpath 4.4.0)
javac -Xlint:all,-path,-classfile -Werror -cp "$classes" -d "$dir/java" tools/conformance/clients/{.,gateway}/*.java

# This needs npm, so only the tests that run kafkajs call it.
install_kafkajs() {
    npm install --silent --no-audit --no-fund --no-package-lock --prefix "$dir/node" kafkajs@2.2.4
}
