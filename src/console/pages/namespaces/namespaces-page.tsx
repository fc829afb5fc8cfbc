import { useEffect, useState } from 'preact/hooks'
import { loadMe, me } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { linkTo } from '../../foundation/router.ts'
import { Button } from '../../components/button.tsx'
import { Copyable } from '../../components/copyable.tsx'
import { PageHeader } from '../../components/page-header.tsx'
import { Menu } from '../../components/menu.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { DataTable } from '../../components/table.tsx'
import { number } from '../../i18n.ts'
import { PUBLIC_NAMESPACE_ID } from '../../foundation/namespace-id.ts'
import { setStrict } from './actions.ts'
import { NamespaceDialog, type NamespaceDialogState } from './dialogs.tsx'
import { buildNamespaceRows, type NamespaceListItem } from './namespace-rows.ts'
import { namespacesTexts } from './texts.ts'

/**
 * Lists the namespaces that the user may see. Administrators can create, rename and delete them.
 */
export function NamespacesPage() {
  const texts = namespacesTexts()
  const query = useQuery('GET /nacos/v3/admin/core/namespace/list')
  const [open, setOpen] = useState<NamespaceDialogState>()
  // Refresh the counts, which may date from when the console was opened.
  useEffect(() => void loadMe(), [])
  const visible = me.value?.namespaces ?? []
  const isAdmin = me.value?.isAdmin === true
  return (
    <>
      <PageHeader
        title={texts.title}
        note={isAdmin ? texts.count(visible.length) : texts.readOnlyNote}
      >
        {isAdmin && (
          <div class="actions">
            <Button
              variant="main"
              text={texts.create}
              onClick={() => setOpen({ what: 'create' })}
            />
          </div>
        )}
      </PageHeader>
      <section class="panel">
        <QueryResult query={query}>
          {({ data }) => (
            <List spaces={buildNamespaceRows(visible, data)} isAdmin={isAdmin} setOpen={setOpen} />
          )}
        </QueryResult>
      </section>
      {open !== undefined && (
        <NamespaceDialog open={open} onClose={() => setOpen(undefined)} refetch={query.refetch} />
      )}
    </>
  )
}

interface CommonProps {
  readonly isAdmin: boolean
  readonly setOpen: (open: NamespaceDialogState) => void
}

function List({
  spaces,
  isAdmin,
  setOpen,
}: CommonProps & { spaces: readonly NamespaceListItem[] }) {
  const texts = namespacesTexts()
  return (
    <div class="scroll">
      <DataTable
        caption={texts.caption}
        heads={[
          texts.name,
          [texts.id, 'narrow'],
          [texts.alias, 'narrow'],
          [texts.services, 'num narrow'],
          [texts.configs, 'num narrow'],
          texts.strict,
          ...(isAdmin ? [[texts.more(''), 'hidden'] as const] : []),
        ]}
      >
        {spaces.map((space) => (
          <Row key={space.id} space={space} isAdmin={isAdmin} setOpen={setOpen} />
        ))}
      </DataTable>
    </div>
  )
}

function Row({ space, isAdmin, setOpen }: CommonProps & { space: NamespaceListItem }) {
  const texts = namespacesTexts()
  const { id, name, description, services, configs, isStrict, isCreated } = space
  return (
    <tr>
      <td>
        <a class="name" href={linkTo(['services'], { namespace: id })}>
          {name}
        </a>
        {name !== id && <span class="only-narrow quiet mono long">{id}</span>}
        <span class="quiet narrow">{isCreated ? description : texts.unnamed}</span>
      </td>
      <td class="narrow">
        <Copyable text={id} isShown />
      </td>
      <td class="narrow mono long">{space.dnsLabel}</td>
      <td class={`num narrow ${services === 0 ? 'faint' : ''}`}>{number(services)}</td>
      <td class={`num narrow ${configs === 0 ? 'faint' : ''}`}>{number(configs)}</td>
      <td>
        {isCreated && (
          <input
            type="checkbox"
            aria-label={texts.strictIn(name)}
            checked={isStrict}
            disabled={!isAdmin}
            onChange={({ currentTarget }) => void setStrict(space, currentTarget.checked)}
          />
        )}
      </td>
      {isAdmin && (
        <td class="num">
          {id !== PUBLIC_NAMESPACE_ID && (
            <Menu label={texts.more(name)}>
              <Button
                variant="small plain"
                text={isCreated ? texts.edit : texts.setName}
                onClick={() => setOpen({ what: 'rename', space })}
              />
              <Button
                variant="small plain"
                text={texts.setAlias}
                onClick={() => setOpen({ what: 'alias', space })}
              />
              {isCreated && (
                <Button
                  variant="small plain"
                  text={texts.remove}
                  onClick={() => setOpen({ what: 'remove', space })}
                />
              )}
            </Menu>
          )}
        </td>
      )}
    </tr>
  )
}
