import { findMixedListWarning } from '../../../core/dns/forward/mixed-list.ts'
import { warn, type Finding } from './finding.ts'
import { getJson } from './server-checks.ts'

const ORDER_ADVICE =
  'List the private server first, and set dns.forward_order = "listed". ' +
  'In dns.resolv_conf, remove the option rotate.'

/** Warns of upstream servers that are not equivalent. Only administrators can see them. */
export async function checkUpstreams(url: string): Promise<readonly Finding[]> {
  const status = await getJson(url, 'GET /dns/forwarding').catch(() => undefined)
  return (status?.routes ?? []).flatMap(({ preferred }) => {
    const mixed = findMixedListWarning(preferred ?? [])
    return mixed === undefined ? [] : [warn('upstream', mixed, ORDER_ADVICE)]
  })
}
