import type { NamespaceAliasResponse } from '../../../api/administration.ts'
import { invalid } from '../../../kernel/errors.ts'
import { asObject, asString } from '../../../kernel/json.ts'
import { callCairnApi, fetchVisibleNamespaces } from '../../remote/api-client.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { formatRows, sanitizeForTerminal } from '../format-output.ts'
import type { NamespaceArgs } from './usage.ts'

/** Runs `cairn namespace`, and returns the exit code. */
export async function runNamespace(
  { verb, namespace, alias, output }: NamespaceArgs,
  { url, write, writeStderr }: ClientCommandContext,
): Promise<number> {
  const all = await fetchVisibleNamespaces(url)
  if (verb === 'list') {
    const rows = all.map(({ name, id, dnsLabel = '', services, configs }) => {
      return { name, id, alias: dnsLabel, services, configs }
    })
    write(formatRows(rows, output))
    return 0
  }
  const byId = all.filter(({ id }) => id === namespace)
  const [found, other] = byId.length > 0 ? byId : all.filter(({ name }) => name === namespace)
  if (other !== undefined) throw invalid(`several namespaces are named ${namespace}: use the ID`)
  const form = { namespaceId: found?.id ?? namespace, alias }
  const response = asObject<NamespaceAliasResponse>(
    await callCairnApi(url, 'PUT', 'namespace/alias', form),
  )
  const [label, changed] = [asString(response.alias), response.changed === true]
  const state = label === '' ? 'no stored DNS alias' : `the DNS alias ${label}`
  const line = `${found?.name ?? namespace} has ${state}${changed ? '' : '; nothing changed'}`
  if (output === 'table') write(`${sanitizeForTerminal(line)}\n`)
  else write(formatRows([{ changed, namespace: form.namespaceId, alias: label }], output))
  const before = found?.dnsAlias
  if (changed && before !== undefined) writeStderr(`names with ${before} no longer resolve\n`)
  return 0
}
