import t from 'tap'
import { encodeActions, formatLink, parseLink } from '../../../src/study/playground/link.js'
import { readManifests } from '../../../src/study/playground/manifests.js'

const kill = { at: 5, type: 'kill', actor: 'scheduler' }
const withActions = (actions) => `actions=${encodeActions(actions)}`

t.test('a link carries the seed, the actions, the time and the hash', async (t) => {
  const link = { seed: 'a?b&c ü', at: 7, hash: '0123456789abcdef', actions: [kill, { at: 9, type: 'apply', yaml: 'a: "😀 ?&#"\n' }] }
  t.strictSame(parseLink(formatLink(link)), link)
  t.strictSame(parseLink(`https://example.org/site/?x=1#/cluster?${formatLink(link)}\n`), link)
  t.strictSame(parseLink(''), { seed: '1', actions: [], at: 0 })
  t.equal(parseLink(withActions([kill])).at, 5, 'without a time, it goes to the last action')
})

t.test('a malformed link is refused with its fault', async (t) => {
  const pod = { apiVersion: 'v1', kind: 'Pod', name: 'a' }
  for (const [text, message] of [
    ['sed=1', /unknown parameter "sed"/],
    ['seed=1&seed=2', /"seed" is given twice/],
    [`seed=${'x'.repeat(65)}`, /seed must have 1 to 64/],
    ['at=-1', /"at" must be a whole number/],
    ['at=900001', /up to 900000/],
    ['hash=xyz', /16 hexadecimal/],
    [withActions([kill]).slice(0, -5), /damaged/],
    ['actions=%%%', /damaged/],
    [`actions=${'A'.repeat(64_001)}`, /more than 64000 characters/],
    [withActions({}), /must be a list/],
    [withActions(Array.from({ length: 201 }, (_, i) => ({ ...kill, at: i + 1 }))), /at most 200/],
    [withActions([null]), /action 1 must be an object/],
    [withActions([kill, kill]), /action 2 is not later/],
    [withActions([{ ...kill, type: 'constructor' }]), /action 1: type must be/],
    [withActions([{ ...kill, force: true }]), /action 1: force is unknown/],
    [withActions([{ ...kill, at: 1.5 }]), /action 1: at must be/],
    [withActions([{ at: 1, type: 'scale', object: pod, replicas: 301 }]), /replicas must be/],
    [withActions([{ at: 1, type: 'delete', object: { ...pod, name: '' } }]), /object.name must be/],
    [withActions([{ at: 1, type: 'apply', yaml: '#'.repeat(16_001) }]), /yaml must be text of at most 16000/],
  ])
    t.throws(() => parseLink(text), { code: 'InvalidOption', message }, String(message))
})

t.test('YAML that cannot be sent is refused with its fault', async (t) => {
  for (const [yaml, message] of [
    ['# nothing', /has no objects/],
    ['a: b: c', /line 1: mapping values are not allowed/],
    ['a: 1\na: 2', /key "a" already set/],
    ['just text', /object 1 needs apiVersion/],
    [
      '{apiVersion: v1, kind: Pod, metadata: {name: a}}\n---\n{apiVersion: v1, kind: Pod, metadata: {name: 7}}',
      /object 2 needs metadata.name/,
    ],
  ])
    t.throws(() => readManifests(yaml), { code: 'InvalidManifest', message }, String(message))
})
