import type { ListenedConfigsResponse } from '../../../api/configs.ts'
import { namespaceName } from '../../api/me.ts'
import { usePolling } from '../../api/use-polling.ts'
import { useQuery } from '../../api/use-query.ts'
import { currentRoute, linkTo, namespaceId } from '../../foundation/router.ts'
import { Filter } from '../../components/filter.tsx'
import { PageHeader } from '../../components/page-header.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { StatusBadge } from '../../components/state.tsx'
import { Time } from '../../components/time.tsx'
import { VirtualTable } from '../../components/virtual-table.tsx'
import { isIpAddress } from '../config-list/is-ip-address.ts'
import { configRowKey } from '../config-list/sort-and-filter.ts'
import { configsTexts } from '../config-list/texts.ts'
import { listenedTexts } from './texts.ts'

/** The list is polled, because no event reports that a client starts or stops listening. */
const POLL_MS = 10_000

/** Lists the configs that the clients at one address listen to, at `#/configs/listeners`. */
export function ListenersByAddressPage() {
  const texts = listenedTexts()
  const address = currentRoute.value.query.get('search')?.trim() ?? ''
  return (
    <>
      <PageHeader
        title={configsTexts().byAddress}
        note={texts.note(namespaceName.value)}
        trail={<a href={linkTo(['configs'])}>{configsTexts().title}</a>}
      />
      <section class="panel">
        <div class="filters">
          <Filter label={texts.address} hint={texts.address} />
        </div>
        {isIpAddress(address) ? (
          <ListenedConfigs key={address} address={address} />
        ) : (
          <p class="empty-page">{texts.enterAddress}</p>
        )}
      </section>
    </>
  )
}

function ListenedConfigs({ address }: { address: string }) {
  const texts = listenedTexts()
  const query = useQuery(
    'GET /configs/listened',
    { namespaceId: namespaceId.value, ip: address },
    ({ subject }) => subject === 'config',
  )
  usePolling(query.refetch, POLL_MS)
  return (
    <QueryResult query={query}>
      {({ configs, isWhole }) => {
        const warning = isWhole ? null : <p class="note warn">{texts.incomplete}</p>
        if (configs.length === 0) return warning ?? <p class="empty-page">{texts.none(address)}</p>
        // Several clients at the address may listen to the same config.
        const rows = configs
          .map((config, i) => ({ config, key: `${configRowKey(config)} ${i}` }))
          .toSorted((a, b) => a.config.name.localeCompare(b.config.name))
        return (
          <>
            {warning}
            <VirtualTable
              caption={configsTexts().byAddress}
              heads={[configsTexts().config, texts.status, [texts.lastPoll, 'narrow']]}
              items={rows}
              keyOf={({ key }) => key}
              row={({ config }) => <Row {...config} />}
            />
          </>
        )
      }}
    </QueryResult>
  )
}

function Row(config: ListenedConfigsResponse['configs'][number]) {
  const texts = listenedTexts()
  const { group, name, md5, isCurrent, requestedAt } = config
  return (
    <tr>
      <td class="config-name">
        <a class="name" href={linkTo(['configs', group, name, 'clients'])}>
          {name}
        </a>
        {group !== 'DEFAULT_GROUP' && <span class="tag after">{group}</span>}
      </td>
      <td class="nowrap">
        {!isCurrent && <StatusBadge icon="warn" text={texts.outdated} />}
        {isCurrent && md5 === '' && <StatusBadge icon="off" text={texts.noContent} />}
        {isCurrent && md5 !== '' && <StatusBadge icon="well" text={texts.current} />}
      </td>
      <td class="narrow quiet nowrap">
        <Time at={requestedAt} seconds />
      </td>
    </tr>
  )
}
