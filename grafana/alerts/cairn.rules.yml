# Prometheus alert rules. The scrape job must be named "cairn". The install command in
# docs/operations/monitoring.md also turns each runbook_url into an absolute URL.
groups:
  # Every cluster member exports each service. These rules fire once per service, when at least half
  # of the members that export it agree.
  - name: cairn-services
    interval: 15s
    rules:
      - alert: CairnServiceDown
        expr: avg without (instance) (cairn_service_down) >= 0.5
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.service }} (group {{ $labels.group }}, namespace {{ $labels.namespace }}) has no healthy instance.'
          runbook_url: docs/operations/alerts.md#cairnservicedown
      # If the service's own name is down too, CairnServiceDown reports the incident.
      - alert: CairnExtraNameDown
        expr: |
          sum without (instance, status, reason) (cairn_name_status{extra_name!="", status="down"})
            / sum without (instance, status, reason) (cairn_name_status) >= 0.5
          unless ignoring (extra_name) avg without (instance) (cairn_service_down) >= 0.5
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'The name {{ $labels.extra_name }} of {{ $labels.service }} (group {{ $labels.group }}, namespace {{ $labels.namespace }}) has no healthy instance.'
          runbook_url: docs/operations/alerts.md#cairnextranamedown
      - alert: CairnServiceDrained
        expr: |
          sum without (instance, status, reason) (cairn_name_status{extra_name="", reason="drained"})
            / sum without (instance, status, reason) (cairn_name_status) > 0.5
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'All instances of {{ $labels.service }} (group {{ $labels.group }}, namespace {{ $labels.namespace }}) are drained or disabled.'
          runbook_url: docs/operations/alerts.md#cairnservicedrained
      - alert: CairnUnnamedServicesDown
        expr: ceil(quantile without (instance, health) (0.5, cairn_services_omitted{health="down"})) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'Services that have no healthy instance and are not named in the metrics: {{ $value }}.'
          runbook_url: docs/operations/alerts.md#cairnunnamedservicesdown
  - name: cairn
    rules:
      - alert: CairnDown
        expr: up{job="cairn"} == 0 or absent(up{job="cairn"})
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Prometheus cannot reach Cairn{{ with $labels.instance }} on {{ . }}{{ end }}.'
          runbook_url: docs/operations/alerts.md#cairndown
      - alert: CairnDnsServfail
        expr: |
          sum by (instance) (rate(cairn_dns_responses_total{rcode="SERVFAIL"}[5m]))
            / sum by (instance) (rate(cairn_dns_responses_total[5m])) > 0.01
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value | humanizePercentage }} of DNS responses from {{ $labels.instance }} are SERVFAIL.'
          runbook_url: docs/operations/alerts.md#cairndnsservfail
      - alert: CairnDnsSlow
        expr: |
          histogram_quantile(0.99, sum by (instance, le) (rate(cairn_dns_request_duration_seconds_bucket[5m]))) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'DNS on {{ $labels.instance }} is slow: the 99th percentile latency is {{ $value | humanizeDuration }}.'
          runbook_url: docs/operations/alerts.md#cairndnsslow
      - alert: CairnDnsWorkerSilent
        expr: cairn_dns_worker_age_seconds > 15
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'DNS worker {{ $labels.worker }} on {{ $labels.instance }} has been unresponsive for {{ $value | humanizeDuration }}.'
          runbook_url: docs/operations/alerts.md#cairndnsworkersilent
      - alert: CairnDnsTableFull
        expr: |
          cairn_dns_table_bytes{state="used"}
            / ignoring (state) cairn_dns_table_bytes{state="reserved"} > 0.7
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The DNS table on {{ $labels.instance }} is {{ $value | humanizePercentage }} full.'
          runbook_url: docs/operations/alerts.md#cairndnstablefull
      - alert: CairnRegistrationsRefused
        expr: |
          cairn_dns_table_full == 1
            or cairn_registry_memory_bytes{state="used"}
              >= ignoring (state) cairn_registry_memory_bytes{state="max"}
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} is rejecting new services and instances because a memory limit was reached.'
          runbook_url: docs/operations/alerts.md#cairnregistrationsrefused
      - alert: CairnDnsPublishLate
        expr: cairn_dns_publish_lag_seconds > 5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'DNS on {{ $labels.instance }} is {{ $value | humanizeDuration }} behind the registry.'
          runbook_url: docs/operations/alerts.md#cairndnspublishlate
      - alert: CairnDnsSendFails
        expr: rate(cairn_dns_dropped_total{cause="send"}[5m]) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is failing to send {{ $value | humanize }} DNS responses per second.'
          runbook_url: docs/operations/alerts.md#cairndnssendfails
      - alert: CairnDnsTcpRefused
        expr: rate(cairn_dns_tcp_refused_total[5m]) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is closing {{ $value | humanize }} DNS connections per second because a connection limit was reached.'
          runbook_url: docs/operations/alerts.md#cairndnstcprefused
      - alert: CairnFailOpen
        expr: rate(cairn_dns_fail_open_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A service has no healthy instance, so DNS on {{ $labels.instance }} is returning unhealthy instances.'
          runbook_url: docs/operations/alerts.md#cairnfailopen
      - alert: CairnManyUnhealthy
        expr: |
          sum by (instance, namespace) (cairn_instances{state="unhealthy"})
            / sum by (instance, namespace) (cairn_instances{state=~"healthy|unhealthy"}) > 0.5
          and sum by (instance, namespace) (cairn_instances) >= 10
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the instances in namespace {{ $labels.namespace }} are unhealthy.'
          runbook_url: docs/operations/alerts.md#cairnmanyunhealthy
      - alert: CairnChecksCutOff
        expr: cairn_checks_cut_off == 1
        labels: { severity: critical }
        annotations:
          summary: 'Health checks from {{ $labels.instance }} are timing out on many hosts. The server may have lost its network.'
          runbook_url: docs/operations/alerts.md#cairncheckscutoff
      - alert: CairnChecksLate
        expr: sum by (job, namespace) (cairn_check_late_services) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'The health checks of {{ $value }} services in namespace {{ $labels.namespace }} run late. DNS follows their instances slowly.'
          runbook_url: docs/operations/alerts.md#cairncheckslate
      - alert: CairnInstanceCertificateExpiring
        expr: min by (job, namespace, group, service) (cairn_check_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: 'A certificate of {{ $labels.service }} in namespace {{ $labels.namespace }} expires in {{ $value | humanizeDuration }}.'
          runbook_url: docs/operations/alerts.md#cairninstancecertificateexpiring
      - alert: CairnSupersededPrimary
        expr: max by (job, namespace, group, service) (cairn_role_conflicts{kind="superseded"}) > 0
        labels: { severity: critical }
        annotations:
          summary: 'A former primary of {{ $labels.service }} in namespace {{ $labels.namespace }} accepts writes again. DNS does not return it.'
          runbook_url: docs/operations/alerts.md#cairnsupersededprimary
      - alert: CairnContestedPrimary
        expr: max by (job, namespace, group, service) (cairn_role_conflicts{kind="contested"}) > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} instances of {{ $labels.service }} in namespace {{ $labels.namespace }} have claimed to be primary. DNS returns none of them until you decide with cairn primary.'
          runbook_url: docs/operations/alerts.md#cairncontestedprimary
      - alert: CairnPrimaryUnconfirmed
        expr: max by (job, namespace, group, service) (cairn_primary_unconfirmed) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'The primary of {{ $labels.service }} in namespace {{ $labels.namespace }} rejects the login of its health check or has no free connection. A failover would go unseen.'
          runbook_url: docs/operations/alerts.md#cairnprimaryunconfirmed
      - alert: CairnRolesUnknown
        expr: cairn_roles_unknown > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} answers SERVFAIL for the role routes of {{ $value }} services.'
          runbook_url: docs/operations/alerts.md#cairnrolesunknown
      - alert: CairnClientsCutOff
        expr: cairn_clients_cut_off == 1
        labels: { severity: critical }
        annotations:
          summary: 'Most clients of {{ $labels.instance }} stopped sending heartbeats and are unreachable. The server may have lost its network.'
          runbook_url: docs/operations/alerts.md#cairnclientscutoff
      - alert: CairnBridgeCut
        expr: cairn_bridge_cut_seconds > 60
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot reach the remote registry of bridge {{ $labels.bridge }}.'
          runbook_url: docs/operations/alerts.md#cairnbridgecut
      - alert: CairnBridgeMissing
        expr: cairn_bridge_missing_services > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Bridge {{ $labels.bridge }} on {{ $labels.instance }} could not fully import or export {{ $value }} services.'
          runbook_url: docs/operations/alerts.md#cairnbridgemissing
      - alert: CairnZoneBroken
        expr: cairn_zone_errors > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The zone file for {{ $labels.zone }} on {{ $labels.instance }} has {{ $value }} errors and was not loaded.'
          runbook_url: docs/operations/alerts.md#cairnzonebroken
      - alert: CairnNameCollision
        expr: cairn_dns_name_collisions > 0
        for: 10m
        labels: { severity: info }
        annotations:
          summary: '{{ $value }} services on {{ $labels.instance }} have a DNS name that another service already uses.'
          runbook_url: docs/operations/alerts.md#cairnnamecollision
      - alert: CairnNoMajority
        # CairnEtcdDataLost and CairnEtcdFull name the other causes.
        expr: |
          cairn_store_reachable == 0
            unless on (job) cairn_cluster_problems{problem=~"data_lost|etcd_full"} > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} is rejecting writes to configs and persistent instances because etcd has no quorum.'
          runbook_url: docs/operations/alerts.md#cairnnomajority
      - alert: CairnEtcdDataLost
        expr: max by (job) (cairn_cluster_problems{problem="data_lost"}) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'etcd has lost the data of the cluster in job {{ $labels.job }}. Writes fail.'
          runbook_url: docs/operations/alerts.md#cairnetcddatalost
      - alert: CairnEtcdFull
        expr: max by (job) (cairn_cluster_problems{problem="etcd_full"}) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'etcd is full in job {{ $labels.job }}. Writes fail.'
          runbook_url: docs/operations/alerts.md#cairnetcdfull
      - alert: CairnEtcdDown
        expr: max by (job, member) (cairn_cluster_problems{problem="etcd_down"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'etcd on member {{ $labels.member }} is down, so the cluster tolerates one failure less.'
          runbook_url: docs/operations/alerts.md#cairnetcddown
      - alert: CairnEtcdNearlyFull
        expr: max by (job) (cairn_cluster_problems{problem="etcd_nearly_full"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'etcd uses over 80% of its quota in job {{ $labels.job }}.'
          runbook_url: docs/operations/alerts.md#cairnetcdnearlyfull
      - alert: CairnEtcdCompactionRefused
        expr: max by (job) (cairn_cluster_problems{problem="compaction_refused"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'etcd grows quickly and refuses compaction in job {{ $labels.job }}.'
          runbook_url: docs/operations/alerts.md#cairnetcdcompactionrefused
      - alert: CairnEtcdCertificateExpiring
        expr: max by (job, member) (cairn_cluster_problems{problem=~"certificate_expir(ing|ed)", subject="etcd"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The certificate of etcd on {{ $labels.member }} expires within 30 days.'
          runbook_url: docs/operations/alerts.md#cairnetcdcertificateexpiring
      - alert: CairnSettingDiffers
        expr: max by (job, subject) (cairn_cluster_problems{problem="setting_differs"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The setting {{ $labels.subject }} differs between the members in job {{ $labels.job }}.'
          runbook_url: docs/operations/alerts.md#cairnsettingdiffers
      - alert: CairnZoneDiffers
        expr: max by (job, subject) (cairn_cluster_problems{problem="zone_differs"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The zone {{ $labels.subject }} differs between the members in job {{ $labels.job }}.'
          runbook_url: docs/operations/alerts.md#cairnzonediffers
      - alert: CairnClusterChangeUnfinished
        expr: max by (job, problem) (cairn_cluster_problems{problem=~"versions_differ|etcd_learner|ca_key_missing|ca_replacement_unfinished"}) > 0
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: 'A change of the cluster is unfinished in job {{ $labels.job }}: {{ $labels.problem }}.'
          runbook_url: docs/operations/alerts.md#cairnclusterchangeunfinished
      - alert: CairnRaftLag
        expr: cairn_raft_lag > 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'etcd on {{ $labels.instance }} is {{ $value }} Raft entries behind.'
          runbook_url: docs/operations/alerts.md#cairnraftlag
      - alert: CairnMemberDead
        # Members before 0.4.0 export only the number.
        expr: |
          max by (job, member) (cairn_cluster_problems{problem="member_down"}) > 0
            or on (job) max by (job) (cairn_members{state="dead"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The cluster in job {{ $labels.job }} has unreachable members: {{ or $labels.member $value }}.'
          runbook_url: docs/operations/alerts.md#cairnmemberdead
      - alert: CairnMembersSplit
        expr: |
          max by (job) (cairn_distro_records{state="known"}) - min by (job) (cairn_distro_records{state="known"})
            > 10 + 0.02 * max by (job) (cairn_distro_records{state="known"})
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: 'Ephemeral instance counts differ by {{ $value }} between the members in job {{ $labels.job }}.'
          runbook_url: docs/operations/alerts.md#cairnmemberssplit
      - alert: CairnPeerLost
        # CairnMemberDead covers a member that is down.
        expr: |
          cairn_peer_connections == 0 unless on (job, peer)
            label_replace(cairn_cluster_problems{problem="member_down"} > 0, "peer", "$1", "member", "(.+)")
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has no connection to member {{ $labels.peer }}.'
          runbook_url: docs/operations/alerts.md#cairnpeerlost
      - alert: CairnPeerMessagesDropped
        expr: rate(cairn_peer_dropped_total{cause="full"}[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is dropping messages to member {{ $labels.peer }}.'
          runbook_url: docs/operations/alerts.md#cairnpeermessagesdropped
      - alert: CairnPeerCertificateEnds
        expr: cairn_peer_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: 'The member certificate on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.'
          runbook_url: docs/operations/alerts.md#cairnpeercertificateends
      - alert: CairnCertificateExpiring
        # CairnPeerCertificateEnds covers cluster.cert on members that have peers.
        expr: |
          cairn_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
            unless (cairn_tls_certificate_expiry_timestamp_seconds{setting="cluster.cert"}
              and on (instance) cairn_peer_certificate_expiry_timestamp_seconds)
        labels: { severity: warning }
        annotations:
          summary: 'The certificate {{ $labels.setting }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.'
          runbook_url: docs/operations/alerts.md#cairncertificateexpiring
      - alert: CairnDiskFull
        expr: |
          max by (instance, file) (cairn_storage_full) == 1
            or sum by (instance, file) (increase(cairn_storage_writes_total{result="full"}[5m])) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: 'The disk on {{ $labels.instance }} is full, so writes to the {{ $labels.file }} database fail.'
          runbook_url: docs/operations/alerts.md#cairndiskfull
      - alert: CairnEntriesUnreadable
        expr: cairn_storage_unreadable_entries > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} skipped {{ $value }} stored entries that it cannot read.'
          runbook_url: docs/operations/alerts.md#cairnentriesunreadable
      - alert: CairnBackupFailed
        expr: increase(cairn_backups_total{result="failed"}[1d]) > 0
        labels: { severity: warning }
        annotations:
          summary: 'A scheduled backup failed on {{ $labels.instance }}.'
          runbook_url: docs/operations/alerts.md#cairnbackupfailed
      - alert: CairnOpen
        expr: cairn_open == 1
        for: 5m
        labels: { severity: info }
        annotations:
          summary: 'Authentication is disabled on {{ $labels.instance }}, so anyone who can reach it has full access.'
          runbook_url: docs/operations/alerts.md#cairnopen
      - alert: CairnClientsRefused
        expr: sum by (instance, front, reason) (rate(cairn_refused_total[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} keeps denying requests for lack of credentials or permission (reason: {{ $labels.reason }}).'
          runbook_url: docs/operations/alerts.md#cairnclientsrefused
      - alert: CairnKeysEnd
        expr: max(cairn_keys_ending) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} API keys expire within 14 days.'
          runbook_url: docs/operations/alerts.md#cairnkeysend
      - alert: CairnConfigsFull
        expr: sum by (instance, limit) (increase(cairn_config_refused_total{limit!="size"}[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is rejecting new configs because the {{ $labels.limit }} limit was reached.'
          runbook_url: docs/operations/alerts.md#cairnconfigsfull
      - alert: CairnConfigHistoryShort
        expr: increase(cairn_config_history_removed_total{limit="bytes"}[1d]) > 0
        labels: { severity: info }
        annotations:
          summary: 'The config history on {{ $labels.instance }} is full, so old versions are being deleted early.'
          runbook_url: docs/operations/alerts.md#cairnconfighistoryshort
      - alert: CairnMessagesFail
        expr: |
          sum by (hook) (increase(cairn_notify_messages_total{result="failed"}[30m])) > 0
            unless sum by (hook) (increase(cairn_notify_messages_total{result="sent"}[30m])) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'Deliveries to webhook {{ $labels.hook }} are failing.'
          runbook_url: docs/operations/alerts.md#cairnmessagesfail
      - alert: CairnHttpErrors
        expr: |
          sum by (instance) (rate(cairn_http_requests_total{code=~"5..",code!="501"}[5m]))
            / sum by (instance) (rate(cairn_http_requests_total[5m])) > 0.01
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of HTTP requests to {{ $labels.instance }} are failing with a server error.'
          runbook_url: docs/operations/alerts.md#cairnhttperrors
      - alert: CairnEventLoopBlocked
        expr: cairn_eventloop_delay_seconds{quantile="0.99"} > 0.5
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'The main thread on {{ $labels.instance }} is overloaded, which delays requests by {{ $value | humanizeDuration }}.'
          runbook_url: docs/operations/alerts.md#cairneventloopblocked
      - alert: CairnStalls
        expr: increase(cairn_lease_stalled_seconds_total[10m]) > 5
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} was paused for {{ $value | humanizeDuration }} in the last 10 minutes.'
          runbook_url: docs/operations/alerts.md#cairnstalls
      - alert: CairnLogDropping
        expr: increase(cairn_log_dropped_total[10m]) > 0
        labels: { severity: info }
        annotations:
          summary: '{{ $labels.instance }} dropped {{ $value | humanize }} log lines.'
          runbook_url: docs/operations/alerts.md#cairnlogdropping
