# Cairn for development, without authentication. See docs/install/containers.md. In a clone:
#   docker compose -f src/packaging/compose.yaml up --build --wait
name: cairn
services:
  cairn:
    build:
      context: ../..
      dockerfile: src/packaging/Containerfile.source
    environment:
      # The log's links would otherwise have the container's ID as their host.
      CAIRN_SERVER_NAME: localhost
      CAIRN_ACCESS_ALLOW_UNAUTHENTICATED: 'true'
      CAIRN_ACCESS_UNLOCK_RECORDS: 'true'
      # Without this list, any web page could reach the open server through DNS rebinding.
      # IP addresses and localhost are always accepted.
      CAIRN_HTTP_HOSTS: cairn,nacos,host.docker.internal
    # Only on loopback, because whoever can connect can change all data.
    ports:
      - 127.0.0.1:8848:8848
      - 127.0.0.1:9848:9848
      - 127.0.0.1:5300:5300/udp
      - 127.0.0.1:5300:5300/tcp
    networks:
      default:
        aliases: [nacos]
    volumes:
      - cairn-data:/data
    healthcheck:
      test: [CMD, cairn, health]
      interval: 5s
      start_period: 30s
    read_only: true
    cap_drop: [ALL]
    stop_grace_period: 30s
volumes:
  cairn-data:
