# The client inserts numbers into the database of postgres.yaml while the power fails, and reads them all at the end.
name: power
duration: 15s
stableFor: 1s
syncVolumes: true
steps:
  - {name: cut, at: 2s, for: 1s, fault: {type: power-loss, nodes: node-1}}
clients:
  - name: numbers
    model: set
    pod: client
    command:
      - sh
      - -c
      - |
        print() { echo "{\"process\": 0, \"type\": \"$1\", \"f\": \"$2\", \"value\": $3}"; }
        sql() { timeout 5 psql -h postgres -U postgres -qAt -c "$1"; }
        run=$(date +%s) n=0 stop=$(mktemp -u)
        until sql 'CREATE TABLE IF NOT EXISTS numbers (run bigint, n int)'; do sleep 1; done
        exec 3<&0
        (cat <&3 >/dev/null; touch "$stop") &
        add() {
          n=$((n + 1))
          print invoke add $n
          if sql "INSERT INTO numbers VALUES ($run, $n)"; then print ok add $n; else print info add $n; return 1; fi
        }
        until add && [ -e "$stop" ]; do sleep 0.2; done
        print invoke read null
        until all=$(sql "SELECT string_agg(n::text, ',') FROM numbers WHERE run = $run"); do sleep 1; done
        print ok read "[$all]"
