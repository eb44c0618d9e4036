#!/bin/sh
# Fails unless the database has every row that it has acknowledged to the writer since the scenario began.
exec kubectl --namespace shop exec --stdin deployment/writer -- sh -es "$HOLDFAST_CHECK" << 'END'
if [ "$1" = before ]; then
  : > /log/acknowledged
  sleep 2
fi
grep . /log/acknowledged | sort > /tmp/acknowledged
psql "$DB" --tuples-only --no-align --command 'SELECT id FROM orders' > /tmp/stored
missing=$(sort /tmp/stored | comm -23 /tmp/acknowledged - | wc -l)
echo "$missing of $(wc -l < /tmp/acknowledged) acknowledged rows are missing"
[ -s /tmp/acknowledged ] && [ "$missing" = 0 ]
END
