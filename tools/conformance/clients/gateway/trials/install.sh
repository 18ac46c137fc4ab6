#!/usr/bin/env bash
# Installs the clients of the trials into $dir, and builds their programs. `run` sources it at the root of the repository.

source tools/conformance/clients/install.sh
programs=tools/conformance/clients/gateway/trials/programs
pip=("$dir/python/bin/pip" -q --disable-pip-version-check install)
"${pip[@]}" aiokafka==0.15.0
# This release has wheels up to Python 3.11. They have the librdkafka that the trial needs, which a build from source would lack.
[ -d "$dir/librdkafka-2.2" ] || "${pip[@]}" --only-binary :all: --target "$dir/librdkafka-2.2" confluent-kafka==2.2.0
install_kafkajs
go build -C $programs -o "$dir/trials/" ./...
for version in 3.9.2 4.4.0; do
    javac -Xlint:all,-path,-classfile -Werror -cp "$(tools/scripts/cluster classpath $version)" \
        -d "$dir/trials/java-$version" $programs/*.java
done
