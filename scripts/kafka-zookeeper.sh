#!/usr/bin/env bash
# The part of scripts/kafka for clusters with ZooKeeper. That script reads this file.
# ZooKeeper is a node like the brokers, with the name "zookeeper" instead of an id.

zookeeper_broker_properties() {  # PORT I
  cat <<EOF
broker.id=$2
listeners=PLAINTEXT://127.0.0.1:$(($1 + $2))
zookeeper.connect=127.0.0.1:$1
zookeeper.session.timeout.ms=18000
zookeeper.connection.timeout.ms=120000
EOF
}

ask_zookeeper() {  # DIR FOUR_LETTER_WORD
  ({ echo "$2" >&3 && timeout 10 cat <&3; } 3<> "/dev/tcp/127.0.0.1/$(< "$1/port")") 2> /dev/null
}
zookeeper_serves() { [[ $(ask_zookeeper "$1" srvr) == *'Mode: standalone'* ]]; }  # DIR
is_unregistered() {  # DIR I
  local sessions
  sessions=$(ask_zookeeper "$1" dump) && ! grep -q "/brokers/ids/$2\$" <<< "$sessions"
}

start_zookeeper() {  # DIR
  cat > "$1/zookeeper.properties" <<EOF
dataDir=$1/zookeeper
clientPortAddress=127.0.0.1
clientPort=$(< "$1/port")
maxSessionTimeout=600000
forceSync=no
admin.enableServer=false
4lw.commands.whitelist=srvr,dump
EOF
  launch "$1" zookeeper -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dzookeeper.jmx.log4j.disable=true \
    org.apache.zookeeper.server.ZooKeeperServerMain
  await "$1" zookeeper zookeeper_serves "$1"
}

# Waits until broker I can register. A broker that was killed keeps its id until its session expires.
prepare_zookeeper() {  # DIR I
  running_pid "$1" zookeeper > /dev/null || start_zookeeper "$1"
  await "$1" zookeeper is_unregistered "$1" "$2"
}
