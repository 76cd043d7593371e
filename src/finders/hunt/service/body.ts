/** Reads the fields and ids in a body of JSON or XML, without knowing its schema. The text may be cut short, so it is not parsed. */
import { withoutEntities } from '../../../faults/verdicts/masking/decodings.js'

type Field = readonly [name: string, value: string]

/** Returns the JSON fields that have a string value, and the XML elements that contain text, at any depth. */
export function fieldsIn(text: string): Field[] {
  const inJson = [...text.matchAll(/"([\w.-]{1,100})"\s*:\s*"((?:[^"\\]|\\.){1,8192})"/g)]
  const inXml = [...text.matchAll(/<(\w{1,100})>([^<]{1,8192})</g)]
  return [
    ...inJson.map(([, name = '', value = '']): Field => [name, unescaped(value)]),
    ...inXml.map(([, name = '', value = '']): Field => [name, withoutEntities(value)]),
  ]
}

function unescaped(json: string): string {
  try {
    return JSON.parse(`"${json}"`)
  } catch {
    return json
  }
}

/** Whether a body is an error of JSON-RPC or GraphQL. These protocols send one with status 200. */
export function isRpcError(text: string): boolean {
  if (!/"errors?"\s*:/.test(text)) return false
  try {
    const { jsonrpc, error, errors, data } = JSON.parse(text)
    const hasData = Object.values(data ?? {}).some((value) => value !== null)
    return jsonrpc ? Boolean(error) : typeof errors?.[0]?.message === 'string' && !hasData
  } catch {
    return false
  }
}

/** The words that can be generated ids. */
export const idsIn = (text: string): string[] => text.match(/[\w-]{6,}/g)?.filter((word) => /\d|^[A-Z]{16}/.test(word)) ?? []

/**
 * Returns the ids in a write's response that belong to the written resource itself, as opposed to its owner or network. They come from the
 * Location header, the first field named `id`, and the first field that is named after the call, such as `VpcId` for `CreateVpc`.
 */
export function ownIdsOf(label: string, location: string, body: string): string[] {
  const isOwn = ([name]: Field): boolean => {
    const noun = /^(.*?)_?(?:u?uid|id|arn|url)$/i.exec(name)?.[1]
    return noun !== undefined && label.toLowerCase().includes(noun.toLowerCase())
  }
  const firsts = new Map(fieldsIn(body).filter(isOwn).reverse())
  // In an ARN or a URL, the account comes before the resource.
  return [location, ...firsts.values()].flatMap((value) => idsIn(value.replace(/.*[/:]/, '')))
}
