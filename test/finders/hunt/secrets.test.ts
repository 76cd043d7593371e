/** Masking where a Secret holds a word that is also in names. */

import t from 'tap'
import { SecretValues } from '../../../src/faults/verdicts/secrets.js'
import { maskEvidence } from '../../../src/finders/hunt/mask-evidence.js'
import { ownCredentials } from '../../../src/finders/hunt/own-credentials.js'

const secrets = new SecretValues()
const values = {
  type: 'postgres',
  provider: 'vendor',
  password: 'postgres',
  token: 'x7k2m9q4',
  other: 'm9q4-tail',
  mode: 'service',
  state: 'created',
}
const data = Object.fromEntries(Object.entries(values).map(([key, value]) => [key, btoa(value)]))
for (const [apiVersion, kind, name] of [
  ['v1', 'Secret', 'login'],
  ['postgres.example.com/v1', 'PostgresCluster', 'postgres'],
  ['v1', 'ServiceAccount', 'postgres-server'],
  ['v1', 'ConfigMap', 'for-x7k2m9q4'],
])
  secrets.learn({ apiVersion, kind, metadata: { name, namespace: 'default' }, data })

for (const [text, masked = text] of [
  ['update postgresclusters.postgres.example.com/status default/postgres'],
  ['apply postgrescluster/postgres'],
  ['serviceaccounts "postgres-server" not found, so wait for postgres-server.'],
  ['spec.postgres.version and status.service differ'],
  ['finalizers.postgresclusters.postgres.example.com postgres-server.default.svc postgrescluster_controller.go'],
  ['image: vendor/db'],
  ['login-postgres.txt', 'login-<secret>.txt'],
  ['password=postgres', 'password=<secret>'],
  ['spec.password: "postgres"', 'spec.password: "<secret>"'],
  ['The password is postgres.', 'The password is <secret>.'],
  ['sql -ppostgres admin/postgres', 'sql -p<secret> admin/<secret>'],
  ['db://admin:postgres@postgres-server/', 'db://admin:<secret>@postgres-server/'],
  ['configmap/for-x7k2m9q4 data.x7k2m9q4', 'configmap/for-<secret> data.<secret>'],
  ['x7k2m9q4-tail', '<secret>'],
  [data.type, '<secret>'],
])
  t.equal(secrets.mask(text), masked, text)

const evidence = (secret) => ({
  differences: [
    {
      object: 'Pod default/postgres',
      fields: [
        { path: 'spec.serviceName', actual: '"postgres"' },
        { path: 'spec.env.0.value', actual: `"${secret}"` },
      ],
    },
  ],
  failures: [],
  causes: [{ object: { name: 'postgres' }, steps: [{ verb: 'created' }], blockers: [{ message: `rejects ${secret}` }] }],
  timeline: [
    {
      kind: 'request',
      subject: 'create services default/postgres-never-created',
      message: 'create services default/postgres-never-created: 500',
    },
  ],
  output: [secret],
})
t.same(maskEvidence(secrets, evidence('postgres')), evidence('<secret>'))

t.test("the credentials in a hunt's environment and command lines are found", async (t) => {
  const settings = {
    command: ['bin/manager', '--api-token', 'from-a-flag', '--tls-key=/etc/tls/key', '--auth', '--leader-elect', '--name=not-secret'],
    check: ['/bin/sh', '-c', 'psql postgres://app:from-a-url@db/shop; kubectl get secret widget-credentials'],
    set: ['db.password=from-a-value,replicas=2'],
  }
  const env = { AWS_SECRET_ACCESS_KEY: 'from-the-env', TROUPE_HUNT_KEY: 'of-the-learning', PWD: '/home/somebody', LANG: 'en_US.UTF-8' }
  t.strictSame([...new Set(ownCredentials(settings, env).map(({ value }) => value))].sort(), [
    'from-a-flag',
    'from-a-url',
    'from-a-value',
    'from-the-env',
    'of-the-learning',
  ])
})
