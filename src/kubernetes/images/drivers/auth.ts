/** Answers a registry's WWW-Authenticate challenge: basic authentication, or a token from the server that it names. */
import { CodedError } from '../../../base/errors.js'
import { asObject, asString, parseJson } from '../json.js'
import type { RegistryCredential } from '../types.js'
import { type HttpClient, type Request, type Response, readBody, responseError } from './http.js'

const basic = ({ username, password }: RegistryCredential): string | undefined =>
  username || password ? `Basic ${Buffer.from(`${username ?? ''}:${password ?? ''}`).toString('base64')}` : undefined

/** The Authorization header to repeat the request with. Throws 'RegistryUnauthorized' when the token server refuses. */
export async function authorize(
  http: HttpClient,
  challenge: Response,
  repository: string,
  credential: RegistryCredential,
  { isRedirected = false } = {},
): Promise<string | undefined> {
  if (credential.registryToken) return `Bearer ${credential.registryToken}`
  const bearer = /(?:^|,)\s*bearer\s(.*)/i.exec(challenge.message.headers['www-authenticate'] ?? '')?.[1]
  if (bearer === undefined) return basic(credential)
  const parameters = [...bearer.matchAll(/\b(\w+)=(?:"([^"]*)"|([^\s,]*))/g)]
  const parameter = (name: string): string => {
    const found = parameters.find(([, key]) => key?.toLowerCase() === name)
    return found?.[2] ?? found?.[3] ?? ''
  }
  const realm = http.nextUrl(challenge.url, parameter('realm'))
  const query = { service: parameter('service'), scope: parameter('scope') || `repository:${repository}:pull` }
  const response = await http.send({ ...tokenRequest(realm, query, credential), isRedirected })
  // OAuth 2 reports a bad grant with 400.
  if (response.status === 400) throw new CodedError('RegistryUnauthorized', (await responseError(response)).message)
  if (response.status !== 200) throw await responseError(response)
  const body = asObject(parseJson(await readBody(response, 'the token')))
  const token = asString(body['token']) || asString(body['access_token'])
  if (token === '') throw new CodedError('RegistryUnauthorized', `the token server ${realm.host} sent no token`)
  return `Bearer ${token}`
}

function tokenRequest(url: URL, query: Record<string, string>, credential: RegistryCredential): Request {
  if (credential.identityToken) {
    const grant = { grant_type: 'refresh_token', refresh_token: credential.identityToken, client_id: 'troupe' }
    return { url, method: 'POST', form: new URLSearchParams({ ...query, ...grant }) }
  }
  for (const [name, value] of Object.entries(query)) if (value !== '') url.searchParams.set(name, value)
  return { url, authorization: basic(credential) }
}
