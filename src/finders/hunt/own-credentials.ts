/** Finds the credentials that a hunt's programs get from their environment and command lines. No Secret need hold them. */
import { credentialsIn, isCredentialKey } from '../../faults/verdicts/masking/credentials.js'
import type { SecretEntry } from '../../faults/verdicts/secrets.js'
import type { Settings } from './options.js'

/** Shorter values occur in other texts by coincidence. */
const lengthMin = 8
const assignment = /(?<![\w.-])([\w.-]+)=(?:"([^"]*)"|'([^']*)'|([^\s,;&"']+))/g
const url = /:\/\/[^\s"'/]+@/g

type Pair = readonly [name: string, value: string | undefined]

type Programs = Pick<Settings, 'command' | 'service' | 'check' | 'reset' | 'set'>

export function ownCredentials(settings: Programs, env: Readonly<Record<string, string | undefined>>): SecretEntry[] {
  const { command, service = [], check = [], reset = [], set = [] } = settings
  const lines = [command, service, check, reset, set].map((words) => words.join(' '))
  const pairs: Pair[] = [
    ...Object.entries(env),
    ...lines.flatMap((line) => [...line.matchAll(assignment)].map(([, name = '', ...forms]): Pair => [name, forms.find(Boolean)])),
    ...command.flatMap((word, i): Pair[] => (/^-[\w-]+$/.test(word) ? [[word, command[i + 1]]] : [])),
  ]
  // PWD and --tls-key have the name of a credential, but hold a path. A switch is followed by the next flag.
  const named = pairs.flatMap(([name, value = '']) => (isCredentialKey(name) && !/^(\.{0,2}\/|--)/.test(value) ? value : []))
  const inUrls = [...lines, ...Object.values(env)].flatMap((text) => text?.match(url) ?? []).flatMap((one) => credentialsIn(one))
  // Without a key, a value such as that of --pull-secret stays readable where it is an object's name.
  return [...named, ...inUrls].filter(({ length }) => length >= lengthMin).map((value) => ({ secret: '', key: '', value, isBase64: false }))
}
