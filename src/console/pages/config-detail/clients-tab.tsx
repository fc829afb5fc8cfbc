import { Copyable } from '../../components/copyable.tsx'
import { VirtualTable } from '../../components/virtual-table.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { StatusBadge } from '../../components/state.tsx'
import { Time } from '../../components/time.tsx'
import { versionName } from './sidebar.tsx'
import { configTexts } from './texts.ts'
import type { ConfigEditor } from './use-config-editor.ts'

const ORDER = new Intl.Collator('en', { numeric: true })

/**
 * Lists the clients of a config with the version that each has. Clients with an outdated version
 * come first.
 */
export function ConfigClientsTab({ editor }: { editor: ConfigEditor }) {
  const texts = configTexts()
  return (
    <section class="panel">
      <QueryResult query={editor.clients}>
        {({ clients, isWhole }) => {
          const missing = isWhole ? null : <p class="note warn within">{texts.incomplete}</p>
          if (clients.length === 0) {
            return missing ?? <p class="empty-page">{texts.noClients}</p>
          }
          const sorted = clients.toSorted(
            (a, b) =>
              Number(a.isCurrent) - Number(b.isCurrent) || ORDER.compare(a.address, b.address),
          )
          const current = clients.filter(({ isCurrent }) => isCurrent).length
          return (
            <>
              <header>
                <StatusBadge
                  icon={current === clients.length ? 'well' : 'clock'}
                  text={texts.upToDate(current, clients.length)}
                  role="status"
                />
              </header>
              {missing}
              <VirtualTable
                caption={texts.listenerVersions}
                heads={[
                  texts.client,
                  texts.versionOf,
                  [texts.application, 'narrow'],
                  [texts.lastPoll, 'narrow'],
                ]}
                items={sorted}
                keyOf={({ address, program, md5 }) => `${address} ${program ?? ''} ${md5}`}
                row={({ address, program, md5, isCurrent, askedAt }) => (
                  <tr>
                    <td>
                      <Copyable text={address} />
                    </td>
                    <td>
                      <StatusBadge
                        icon={isCurrent ? 'well' : 'warn'}
                        text={versionName(md5, editor)}
                      />
                    </td>
                    <td class="narrow quiet">{program}</td>
                    <td class="narrow quiet nowrap">{askedAt && <Time at={askedAt} seconds />}</td>
                  </tr>
                )}
              />
            </>
          )
        }}
      </QueryResult>
    </section>
  )
}
