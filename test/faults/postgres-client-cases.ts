/** Run by applications.test.ts, in its own network: verdicts and reports for a real PostgreSQL whose data is in an emptyDir. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { docExamples } from '../support/doc-examples.js'

const { sh, up, dir } = docExamples(t, 'docs/guides/chaos.md')
const test = (name, body) => t.test(name, { timeout: 400_000 }, body)
const write = (name, value) => writeFileSync(join(dir, name), JSON.stringify(value))
const labels = { app: 'db' }
const container = {
  name: 'db',
  image: 'postgres:15',
  env: [{ name: 'POSTGRES_HOST_AUTH_METHOD', value: 'trust' }],
  readinessProbe: { tcpSocket: { port: 5432 }, periodSeconds: 1, failureThreshold: 10 },
  volumeMounts: [{ name: 'data', mountPath: '/var/lib/postgresql/data' }],
}
const template = { metadata: { labels }, spec: { containers: [container], volumes: [{ name: 'data', emptyDir: {} }] } }
write('db.json', {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'db' },
  spec: { selector: { matchLabels: labels }, template },
})

const client = `
sql() { PGCONNECT_TIMEOUT=2 psql -h db -U postgres -qAtc "$1" </dev/null; }
print() { echo "{\\"process\\": 0, \\"type\\": \\"$1\\", \\"f\\": \\"$2\\", \\"value\\": $3}"; }
until sql 'drop table if exists rows; create table rows (n int)'; do sleep 0.2; done
n=0 stop=$(mktemp -u)
exec 3<&0
(cat <&3 >/dev/null; touch "$stop") &
until [ -e "$stop" ]; do
  n=$((n + 1))
  print invoke add $n
  if sql "insert into rows values ($n)"; then print ok add $n; else print info add $n; fi
  print invoke read null
  if rows=$(sql "select string_agg(n::text, ',') from rows"); then print ok read "[$rows]"; else print fail read null; fi
  sleep 0.2
done`

await sh(`troupe image import ${process.env.POSTGRES_ARCHIVE}`)
await up('troupe up --runtime oci --nodes 1 --replicas 1')
await sh(`kubectl apply -f db.json; kubectl expose deploy/db --port 5432; kubectl run client --image postgres:15 --command -- sleep 86400
kubectl rollout status deploy/db; kubectl wait --for=condition=Ready --timeout 2m pod/client`)

/** Resolves with the text report, once the run and the check of its history have both exited with `code`. */
async function run(plan, code) {
  const clients = [{ name: 'rows', model: 'set', pod: 'client', command: ['sh', '-c', client] }]
  write('plan.json', { name: 'postgres', duration: '4s', stableFor: 0, observe: 0, clients, ...plan })
  const { stdout } = await sh('troupe chaos run plan.json --histories . --report report.html', code)
  await sh('troupe chaos check rows.jsonl --model set', code)
  return stdout
}
const selector = { labelSelectors: labels }

test('a crash and its outage come first in the reports', async (t) => {
  const text = await run({ duration: '13s', steps: [{ name: 'crash', at: '2s', for: '9s', fault: { type: 'pod-failure', selector } }] }, 0)
  t.match(text, /^Application: +operations failed: [1-9].*longest outage: \d\d[\d.]* s; container restarts: 1;/m)
  t.match(readFileSync(join(dir, 'report.html'), 'utf8'), /<b>1<\/b><span>container restarts.*Troupe's own components/s)
})

test('a database that loses its table fails', async (t) => {
  const text = await run({ settle: '20s', steps: [{ at: '1s', fault: { type: 'pod-kill', selector } }] }, 6)
  t.match(text, /client "rows": did not recover.*relation "rows" does not exist.*longest outage, not over.*pods replaced: 1/s)
})

test("a kill of the client's own pod is named", async (t) => {
  const fault = { type: 'container-kill', containerNames: 'client', selector: { pods: { default: ['client'] } } }
  t.match(await run({ duration: '1s', steps: [{ name: 'oops', fault }] }, 7), /step "oops" hit the client's own pod/)
})
