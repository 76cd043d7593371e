/** Which copies of a Secret's values the masking step finds, and which texts it leaves readable. */
import t from 'tap'
import { CodedError } from '../../../src/base/errors.js'
import { compareEndStates } from '../../../src/faults/verdicts/invariants/kubernetes/same-end-state.js'
import { SecretValues } from '../../../src/faults/verdicts/secrets.js'

const base64 = (text) => Buffer.from(text).toString('base64')
const secretOf = (values, name = 'db') => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name, namespace: 'default' },
  data: Object.fromEntries(Object.entries(values).map(([key, value]) => [key, base64(value)])),
})
function knowing(values) {
  const secrets = new SecretValues()
  secrets.learn(secretOf(values))
  return secrets
}

t.test('a password inside a larger value is masked on its own, and the host name beside it is not', async (t) => {
  // This word does not look like a password, so only its position in the value can identify it as one.
  const word = 'trout-ladder'
  const auth = base64(`robot:${word}`)
  // Each case has the value of a Secret and, if it is not `word`, the password as a program would print it.
  for (const [value, printed = word] of [
    [`postgres://app:${word}@db.example.com:5432/shop`],
    [`redis://:${word}@db.example.com`],
    ['amqp://app:p%40ss%2Fword@db.example.com', 'p@ss/word'],
    ['amqp://app:p@ss/word@db.example.com', 'p@ss/word'],
    [`mongodb://a:first-one@db.example.com,mongodb://b:${word}@db.example.com`],
    [`jdbc:mysql://db.example.com/shop?user=app&password=${word}&ssl=true`],
    [`app:${word}@tcp(db.example.com)/shop`],
    [`Server=db.example.com;Password=${word};Pooling=true`],
    [`host=db.example.com password=${word} sslmode=require`],
    [`db.example.com:5432:shop:app:${word}`],
    [JSON.stringify({ db: { host: 'db.example.com', password: 'trout"\\ladder' } }), 'trout"\\ladder'],
    [JSON.stringify({ host: 'db.example.com', apiKeys: ['first-one', word] })],
    [JSON.stringify({ host: 'db.example.com', password: 84731902 }), '84731902'],
    [JSON.stringify({ env: [{ value: word, name: 'DB_PASSWORD' }] })],
    [JSON.stringify({ inner: JSON.stringify({ url: `db://app:${word}@db.example.com` }) })],
    [JSON.stringify({ auths: { 'db.example.com': { auth } } })],
    [JSON.stringify({ auths: { 'db.example.com': { auth } } }), auth],
    [`db:\n  host: db.example.com\n  password: ${word} # rotated\n`],
    [`db:\r\n  host: db.example.com\r\n  password: "${word}"\r\n`],
    ["db:\n  password: 'trout''s ladder'\n", "trout's ladder"],
    [`db: {host: db.example.com, password: ${word}}`],
    [`password: >-\n  ${word}\nhost: db.example.com\n`],
    [`password: &shared ${word}\nhost: db.example.com\n`],
    [`passwords:\n- first-one\n- ${word}\nhost: db.example.com\n`],
    [`passwords:\n  alice: ${word}\nhost: db.example.com\n`],
    [`tokens: [first-one, "${word}"]\nhost: db.example.com\n`],
    [`env:\n- name: DB_PASSWORD\n  value: ${word}\n- name: HOST\n  value: db.example.com\n`],
    [`headers:\n  Authorization: Bearer ${word}\n`],
    [`HOST=db.example.com\nexport DB_PASS="${word}"\n`],
    ['HOST=db.example.com\nDB_PASSWORD=a b;c&d e\n', 'a b;c&d e'],
    ['db.host = db.example.com\ndb.password = trout\\:ladder\n', 'trout:ladder'],
    [`bind db.example.com\nrequirepass ${word}\n`],
    ['<db><host>db.example.com</host><password>trout&amp;ladder</password></db>', 'trout&ladder'],
    ['host: db.example.com\nalice: x7K2m9q4Zp\n', 'x7K2m9q4Zp'],
  ])
    t.equal(knowing({ config: value }).mask(`db.example.com refused ${printed} again`), 'db.example.com refused <secret> again', value)
})

t.test('a value is masked in each encoding', async (t) => {
  const value = `it's "a&b"/ü <\\+?>`
  const secrets = knowing({ password: value })
  const json = (text) => JSON.stringify(text).slice(1, -1)
  const ascii = (text) => text.replace(/[&<>ü]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`)
  for (const form of [
    value,
    json(value),
    json(json(json(value))),
    ascii(json(value)),
    encodeURIComponent(value),
    encodeURI(value),
    encodeURIComponent(value).replace(/%../g, (one) => one.toLowerCase()),
    new URLSearchParams({ a: value }).toString().slice(2),
    encodeURIComponent(json(value)),
    value.replace(/["&'<>]/g, (one) => `&#${one.charCodeAt(0)};`),
    value.replace("'", "''"),
    value.replace("'", "'\\''"),
    Buffer.from(value).toString('hex'),
    Buffer.from(value).toString('base64url'),
    `[${[...Buffer.from(value)].join(' ')}]`,
    ...['', 'a:', 'ab:', 'abc:'].map((user) => base64(user + value)),
    base64(JSON.stringify({ value })),
  ])
    t.equal(secrets.mask(`sent\\t%20 ${form} twice`), 'sent\\t%20 <secret> twice', form)
  const bytes = Buffer.from([0xff, 0, 0xfe, 1, 2, 3, 0x80, 9])
  t.equal(knowing({ key: bytes }).mask(`key ${bytes.toString('base64')}`), 'key <secret>')
})

t.test('a value of several lines is masked whole, escaped, indented and line by line', async (t) => {
  const value = 'metadata:\n  the first line\n  the second line\nenabled: true\n'
  const secrets = knowing({ file: value })
  t.equal(secrets.mask(`got ${value}`), 'got <secret>\n')
  t.equal(secrets.mask(JSON.stringify(value.trim())), '"<secret>"')
  t.equal(secrets.mask('app: the second line'), 'app: <secret>')
  t.equal(secrets.mask('metadata: {} enabled: true'), 'metadata: {} enabled: true')
})

t.test('the start or end of a value that a truncated text still has is masked', async (t) => {
  const [password, token] = ['Tr0ut-Ladder-91', base64(Array.from({ length: 200 }, (_, i) => String.fromCharCode((i * 37) % 251)).join(''))]
  const secrets = knowing({ password, token, passphrase: 'correct horse battery staple' })
  for (let length = 6; length < password.length; length++) {
    t.equal(secrets.mask(`with ${password.slice(0, length)}…`), 'with <secret>…')
    t.equal(secrets.mask(`a ... ${password.slice(-length)} failed`), 'a ... <secret> failed')
    if (length < 8) continue
    t.equal(secrets.mask(`with ${password.slice(0, length)}`), 'with <secret>')
    t.equal(secrets.mask(`{"message":"${password.slice(-length)}\\n"}`), '{"message":"<secret>\\n"}')
  }
  t.equal(secrets.mask('with correct horse bat'), 'with <secret>')
  for (const line of token.match(/.{1,76}/g)) t.equal(secrets.mask(`app: ${line}`), 'app: <secret>')
  t.equal(secrets.mask('that is correct'), 'that is correct')
})

t.test('short and common values are masked only where they are shown as credentials', async (t) => {
  const secrets = knowing({ password: 'secret', token: 'abc', pin: '123456', namespace: 'kube-public', port: '5432', tls: 'true' })
  const readable = 'secret "abc" not found in kube-public at 12:00:00.912345678, port=5432 secretKeyRef token: true'
  t.equal(secrets.mask(readable), readable)
  const masked = secrets.mask('password=secret, db://app:abc@host, "token": "abc", pin 123456')
  t.equal(masked, 'password=<secret>, db://app:<secret>@host, "token": "<secret>", pin <secret>')
  t.equal(secrets.mask(masked), masked, 'masking again changes nothing')
})

t.test('a result keeps its keywords, names and plan, and the original is not changed', async (t) => {
  const secrets = knowing({ mode: 'inconclusive', user: 'orders', password: 'Tr0ut-Ladder-91' })
  secrets.names.learnPath('databases/orders')
  const resultWith = (word, password) => ({
    outcome: 'inconclusive',
    plan: { command: ['login', 'Tr0ut-Ladder-91'] },
    steps: [{ name: 'orders', hits: 1n }],
    reasons: [`${word} with ${password}`],
    object: { apiVersion: 'example.com/v1', metadata: { name: 'orders' }, status: { plan: password, user: word } },
  })
  const result = resultWith('orders', 'Tr0ut-Ladder-91')
  t.strictSame(secrets.maskData(result), resultWith('<secret>', '<secret>'))
  t.strictSame(result, resultWith('orders', 'Tr0ut-Ladder-91'))
})

t.test('an error is masked in all that a test runner prints', async (t) => {
  const secrets = knowing({ password: 'Tr0ut-Ladder-91' })
  const details = { object: secretOf({ pin: '12' }), note: 'Tr0ut-Ladder-91' }
  const error = new CodedError('Invalid', 'bad Tr0ut-Ladder-91', { details, cause: new Error('why: Tr0ut-Ladder-91') })
  error.cause.cause = error
  t.equal(secrets.maskError(error), error)
  t.match(error, { code: 'Invalid', message: /^bad <secret>$/, details: { object: { data: { pin: '<secret>' } }, note: '<secret>' } })
  t.notMatch([error.stack, error.cause.stack, error.cause.message].join(), 'Tr0ut')
})

t.test('learn() accepts invalid manifests, and still masks their values', async (t) => {
  const secrets = new SecretValues()
  secrets.learn({})
  secrets.learn({ apiVersion: 'v1', kind: 'Secret', data: { a: 'not base64!', b: null }, stringData: { pin: 84731902 } })
  secrets.learn({ apiVersion: 1, kind: 'Pod', metadata: null, spec: { containers: [null] } })
  t.equal(secrets.mask('not base64! 84731902'), '<secret> <secret>')
})

t.test('at the limit, the values of a rotated Secret are forgotten before an older value that is in use', async (t) => {
  const secrets = knowing({ password: 'the-oldest-one' })
  for (let i = 0; i <= 50_000; i++) secrets.learn(secretOf({ token: `${i}/rotated/${i}` }, 'rotated'))
  t.equal(secrets.mask('the-oldest-one 0/rotated/0, 49999/rotated/49999'), '<secret> 0/rotated/0, <secret>')
})

t.test('a simulated run does not print the values in which two Secrets differ', async (t) => {
  const [{ message }] = compareEndStates([secretOf({ password: 'the-first' })], [secretOf({ password: 'the-second' })])
  t.match(message, /data.password is "<secret>", not "<secret>"$/)
})

t.test('a label stays readable if a password is the same plain word', async (t) => {
  const secrets = knowing({ password: 'grafana' })
  const labels = { 'app.kubernetes.io/name': 'grafana' }
  secrets.learn({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec: { template: { metadata: { labels } } } })
  secrets.learn({ apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec: { selector: { tier: 'grafana-ui' } } })
  for (const text of ['selects app.kubernetes.io/name=grafana, tier=grafana-ui', JSON.stringify(labels)]) t.equal(secrets.mask(text), text)
  t.equal(secrets.mask('password=grafana name=grafana'), 'password=<secret> name=<secret>')
})
