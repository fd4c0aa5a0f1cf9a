apiVersion: v2
name: redis-locking
description: An HTTP service that provides distributed locks with fencing tokens, backed by Redis.
type: application
version: 0.16.0
appVersion: "0.16.0"
# matchLabelKeys of topology spread constraints is on by default from here on.
kubeVersion: ">=1.27.0-0"
keywords: [redis, distributed-lock, mutex, fencing-token, lease]
maintainers:
  - name: The RedisLocking authors
