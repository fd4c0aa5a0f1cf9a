apiVersion: v2
name: redis-locking
description: Distributed locks over HTTP, with fencing tokens, kept in Redis.
type: application
version: 0.7.0
appVersion: "0.7.0"
# matchLabelKeys of topology spread constraints is on by default from here on.
kubeVersion: ">=1.27.0-0"
keywords: [redis, distributed-lock, mutex, fencing-token, lease]
home: https://github.com/redislocking/redislocking
sources:
  - https://github.com/redislocking/redislocking
maintainers:
  - name: The RedisLocking authors
    url: https://github.com/redislocking/redislocking
