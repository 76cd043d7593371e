/** The groups of `troupe help --all`, and the examples in each command's help. A new command needs an entry in both tables. */
import type { Command } from 'commander'
import { pathOf } from './command-path.js'

/** Groups and their commands are printed in the order in which the commands are defined. */
const groups: Readonly<Record<string, readonly string[]>> = {
  'Run a cluster:': ['start', 'stop', 'up', 'down', 'list', 'delete', 'status', 'kubeconfig', 'image', 'doctor'],
  'Inspect a cluster:': ['ps', 'logs', 'events', 'export', 'why', 'dashboard', 'search'],
  'Inject faults and find bugs:': ['check', 'kill', 'chaos', 'hunt', 'merge'],
  'Use a cluster in tests:': ['checkpoint', 'reset', 'clock', 'envtest', 'kind'],
  'Manage nodes, hosts and the store:': ['node', 'instance', 'token', 'join', 'leave', 'federation', 'store'],
  'Simulate and study:': ['sim', 'trace', 'step', 'study'],
  'About Troupe:': ['version', 'completion', 'help'],
}

/** By command path. A command that has only subcommands shows the first example of each. */
const examples: Readonly<Record<string, readonly string[]>> = {
  '': [],
  start: ['troupe start', 'troupe start --name staging --nodes 2', 'troupe start --in docker'],
  stop: ['troupe stop', 'troupe stop --name staging'],
  check: [
    'troupe check k8s/',
    'troupe check ./chart -f production.yaml',
    'troupe check old/ --upgrade-to new/ --report report.html',
    'kubectl get all -o yaml | troupe check -',
  ],
  'chaos search': [
    'troupe chaos search',
    'troupe chaos search --budget 1h --resume search.json',
    'troupe chaos search probes.yaml --manifests k8s/ --budget 10m',
    'troupe chaos search probes.yaml --name staging --namespace shop',
  ],
  version: ['troupe version'],
  completion: ['source <(troupe completion bash)', 'source <(troupe completion zsh)', 'troupe completion fish | source'],
  help: ['troupe help start', 'troupe help start --all', 'troupe help --all'],
  up: [
    'troupe up',
    'troupe up --nodes 2 --detach',
    'troupe up --in docker --addons ingress --publish 8080:80',
    'troupe up --runtime sim -- npm test',
  ],
  down: ['troupe down', 'troupe down --name staging'],
  list: ['troupe list'],
  delete: ['troupe delete', 'troupe delete --name staging'],
  status: ['troupe status', 'troupe status --check --json'],
  ps: ['troupe ps', 'troupe ps --all'],
  kubeconfig: ['troupe kubeconfig > admin.conf'],
  logs: ['troupe logs scheduler', "troupe logs 'store-*' --follow --tail 20"],
  events: ['troupe events --follow'],
  'export logs': ['troupe export logs artifacts/cluster'],
  why: ['troupe why pod/web-abc', 'troupe why deploy web -n shop --field spec.replicas'],
  kill: ['troupe kill store-1'],
  dashboard: ['troupe dashboard', 'troupe dashboard --port 8080 --no-open'],
  search: ['troupe search timeout --since 10m', "troupe search --regex 'status=5..' --selector app=web"],
  checkpoint: ['troupe checkpoint installed'],
  reset: ['troupe reset', 'troupe reset installed'],
  'clock now': ['troupe clock now'],
  'clock advance': ['troupe clock advance 1h30m'],
  'node list': ['troupe node list'],
  'node add': ['troupe node add', 'troupe node add big --capacity cpu=32 --taint dedicated=batch:NoSchedule'],
  'node exec': ['troupe node exec node-1 -- ls /var/log/pods', 'troupe node exec node-2 -- tee /mnt/index.html < index.html'],
  'node stop': ['troupe node stop node-2'],
  'node start': ['troupe node start node-2'],
  'node remove': ['troupe node remove node-2'],
  'instance list': ['troupe instance list'],
  'instance delete': ['troupe instance delete node-2'],
  'token create': ['troupe token create --print-join-command --ttl 1h'],
  'token list': ['troupe token list'],
  'token delete': ['troupe token delete abcdef'],
  join: ['troupe join https://192.0.2.10:6443 --token "$TOKEN" --ca-cert-hash "$HASH"', 'troupe join --node-name worker-1'],
  leave: ['troupe leave --node-name worker-1'],
  'image pull': ['troupe image pull nginx:1.27 redis:7'],
  'image import': ['docker save my-app:latest | troupe image import -', 'troupe image import my-app.tar --tag my-app:dev'],
  'image ls': ['troupe image ls'],
  'image rm': ['troupe image rm redis:7'],
  'image prune': ['troupe image prune --all'],
  doctor: ['troupe doctor', 'troupe doctor --registry ghcr.io', 'troupe doctor --no-registry --json'],
  'federation join': ['troupe federation join east --cluster-kubeconfig east.conf --labels region=east'],
  'federation unjoin': ['troupe federation unjoin east'],
  'federation members': ['troupe federation members --name hub'],
  envtest: ['KUBEBUILDER_ASSETS=$(troupe envtest) go test ./...'],
  kind: ['PATH="$(troupe kind):$PATH" ./hack/e2e.sh'],
  sim: [
    'troupe sim --seed 7',
    'troupe sim --scenario storm --seeds 100 --until-fail --shrink',
    'troupe sim --scenario-file paxos.mjs --strategy exhaustive',
  ],
  'chaos run': ['troupe chaos run plan.yaml --ephemeral --report report.html', 'troupe chaos run --random --seed 7 --namespace shop'],
  'chaos check': ['troupe chaos check history.jsonl --model register'],
  'chaos validate': ['troupe chaos validate plan.yaml'],
  'chaos install': ['troupe chaos install'],
  'chaos inject': ['troupe chaos inject api-error code=500 requests.resource=pods', 'troupe chaos inject fault.yaml'],
  'chaos heal': ['troupe chaos heal', 'troupe chaos heal fault-1'],
  'chaos list-faults': ['troupe chaos list-faults'],
  hunt: ['troupe hunt --manifests config/crd --workload workload.yaml -- ./bin/manager'],
  merge: ['troupe merge shard-1 shard-2 --junit hunt.xml', 'troupe merge search-*.json --report report.html'],
  'trace export': [
    'troupe trace export --seed 7 --format html -o run.html',
    'troupe trace export --name troupe --duration 10s -o live.ndjson',
  ],
  'trace diff': ['troupe trace diff seed:7 seed:8'],
  step: ['troupe step --seed 7', 'troupe step --lesson lost-update'],
  'study list': ['troupe study list'],
  'study run': ['troupe study run split-brain', 'troupe study run split-brain --fixed'],
  'study open': ['troupe study open', 'troupe study open bank.mjs'],
  'study export': ['troupe study export site', 'troupe study export site bank.mjs'],
  'study copy': ['troupe study copy lost-update', 'troupe study copy paxos lab3'],
  'study check': ['troupe study check lost-update.mjs --trace bug.html', 'troupe study check lost-update.mjs --strategy exhaustive'],
  'study grade': ['troupe study grade paxos.mjs', 'troupe study grade paxos.mjs --json'],
  'study replay': ["troupe study replay 'http://127.0.0.1:7439/#/cluster?seed=1&at=5000'"],
  'study diagram': ['troupe study diagram lost-update'],
  'store status': ['troupe store status'],
  'store serve': ['troupe store serve --etcd-port 2379 --data-dir store'],
  'store members list': ['troupe store members list'],
  'store members add': ['troupe store members add store-2'],
  'store members remove': ['troupe store members remove store-2'],
  'store members promote': ['troupe store members promote store-2'],
  'store move-leader': ['troupe store move-leader store-1'],
  'store defrag': ['troupe store defrag'],
  'store verify': ['troupe store verify ~/.local/share/troupe/troupe'],
  'store dump': ['troupe store dump ~/.local/share/troupe/troupe > keys.ndjson'],
  'store snapshot save': ['troupe store snapshot save backup.snapshot'],
  'store snapshot restore': ['troupe store snapshot restore backup.snapshot --data-dir restored'],
  'store snapshot status': ['troupe store snapshot status backup.snapshot'],
}

/** Call it when the command tree is complete. */
export function addGroupsAndExamples(program: Command): void {
  for (const command of program.createHelp().visibleCommands(program)) {
    const group = Object.keys(groups).find((heading) => groups[heading]?.includes(command.name()))
    if (group) command.helpGroup(group)
  }
  addExamples(program)
}

function addExamples(command: Command): readonly string[] {
  const inherited = command.commands.flatMap((child) => addExamples(child).slice(0, 1))
  const lines = examples[pathOf(command)] ?? inherited
  if (lines.length > 0) command.addHelpText('after', `\nExamples:\n${lines.map((line) => `  ${line}`).join('\n')}`)
  return lines
}
