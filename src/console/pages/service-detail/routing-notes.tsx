import type { ServiceResponse } from '../../../api/services.ts'
import { Icon } from '../../components/icon.tsx'
import { describeInvalidMetadata, describeRoute } from '../../components/route-texts.ts'

/** Shows the route and split of a service's own name, and mistakes in its `dns.*` metadata. */
export function RoutingNotes({ service }: { service: ServiceResponse }) {
  const route = service.route && describeRoute(service.route)
  return (
    <>
      {service.invalidMetadata?.map(describeInvalidMetadata).map((text) => (
        <p key={text} class="note warn">
          <Icon name="warn" />
          <span>{text}</span>
        </p>
      ))}
      {route && (
        <p class="note">
          <span>
            <b>{route.title}</b> {route.detail}
          </span>
        </p>
      )}
    </>
  )
}
