# Sourced by store.sh before the requests. A failover between two Redis servers stores a primary record.
# Two further servers both claim the role: one service stays contested, and an operator decides the other.
start
redis() { redis-server --bind "$1" --port 6379 --save '' --dir "$work" >/dev/null & }
await_primary() {
  until curl -s "$url/cairn/v1/service/checks?serviceName=cache" | grep -q "\"recordedPrimary\":\"$1"; do sleep 0.2; done
}
redis 127.0.2.1
first=$!
curl -fsS -X PUT "$url/cairn/v1/service/definition?acceptAll=true&serviceName=cache&owner=shop" --data-urlencode \
  'definition={"instances":["127.0.2.1:6379","127.0.2.2:6379"],"check":{"type":"redis","interval":"1s"},"route":"role=primary"}'
await_primary 127.0.2.1
kill $first
redis 127.0.2.2
await_primary 127.0.2.2
kill $!

redis 127.0.2.3
first=$!
redis 127.0.2.4
second=$!
for service in contested named; do
  curl -fsS -X PUT "$url/cairn/v1/service/definition?acceptAll=true&serviceName=$service" --data-urlencode \
    'definition={"instances":["127.0.2.3:6379","127.0.2.4:6379"],"check":{"type":"redis","interval":"1s","max_lag":"2s"},"route":"role=primary"}'
  until curl -s "$url/cairn/v1/service/primary?serviceName=$service" | grep -q '"order":2'; do sleep 0.2; done
done
curl -fsS -X PUT "$url/cairn/v1/service/primary?serviceName=named&ip=127.0.2.4&port=6379"
end
kill $first $second
