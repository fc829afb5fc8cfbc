# An Alertmanager configuration for Cairn's alerts. Replace the two URLs or use other kinds of
# receiver. To add it to an existing configuration, copy the routes and the inhibit rules.
route:
  receiver: ticket
  # Services that fail together, and members that report the same fault, share one notification.
  # Several problems have the same alert name, so the label problem tells them apart.
  group_by: [job, alertname, problem]
  group_wait: 30s
  group_interval: 1m
  repeat_interval: 24h
  routes:
    # Checks, heartbeats and connections notice a dead host up to two scrapes apart.
    - matchers: ['alertname =~ "CairnServiceDown|CairnExtraNameDown"']
      receiver: page
      group_by: [job]
      group_wait: 35s
      repeat_interval: 4h
    - matchers: [severity = critical]
      receiver: page
      group_wait: 15s
      repeat_interval: 4h

receivers:
  - name: page
    webhook_configs: [{ url: 'http://127.0.0.1:5001/page' }]
  - name: ticket
    webhook_configs: [{ url: 'http://127.0.0.1:5001/ticket' }]

# Each rule mutes the consequences of an incident while its cause fires.
inhibit_rules:
  - source_matchers: ['problem =~ "no_quorum|data_lost|etcd_full"']
    target_matchers:
      - alertname =~ "Cairn(MemberCannotWrite|RaftLag|RolesUnknown|HttpErrors|BackupFailed)"
    equal: [job]
  - source_matchers: ['problem =~ "no_quorum|data_lost|etcd_full"']
    target_matchers: [problem = etcd_nearly_full]
    equal: [job]
  - source_matchers: [problem = writes_stalled]
    target_matchers: ['alertname =~ "Cairn(RaftLag|HttpErrors|BackupFailed)"']
    equal: [job]
  - source_matchers: [alertname = CairnNoMajority]
    target_matchers: [alertname = CairnMemberDead]
    equal: [job]
  - source_matchers: [alertname = CairnMemberDead]
    target_matchers: ['alertname =~ "Cairn(PeerMessagesDropped|ClusterChangeUnfinished)"']
    equal: [job]
  - source_matchers: ['alertname =~ "CairnMemberCannotWrite|CairnDiskFull|CairnCrashLoop"']
    target_matchers: ['alertname =~ "Cairn(HttpErrors|BackupFailed|RaftLag)"']
    equal: [job, instance]
  - source_matchers: [alertname = CairnChecksCutOff]
    target_matchers:
      ['alertname =~ "Cairn(ClientsCutOff|ManyUnhealthy|HostDown|ServiceDegraded|ChecksLate)"']
    equal: [job]
  - source_matchers: [alertname = CairnRegistrationsRefused]
    target_matchers: ['alertname =~ "Cairn(DnsTableFull|DnsPublishLate)"']
    equal: [job]
  - source_matchers: [alertname = CairnServiceDown]
    target_matchers: [alertname = CairnManyUnhealthy]
    equal: [job, namespace]
  - source_matchers: [alertname = CairnManyUnhealthy]
    target_matchers: [alertname = CairnServiceDegraded]
    equal: [job, namespace]
  - source_matchers: ['alertname =~ "CairnServiceDown|CairnContestedPrimary"']
    target_matchers: ['alertname =~ "Cairn(SupersededPrimary|PrimaryUnconfirmed)"']
    equal: [job, namespace, group, service]
  - source_matchers: ['alertname =~ "CairnServiceDown|CairnPrimaryUnconfirmed"']
    target_matchers: [problem = monitor_rejected]
    equal: [job, namespace, group, service]
