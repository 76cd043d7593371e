import { configMaps } from 'troupe/sim'

export async function run({ client }) {
  await client.list(configMaps)
}
