# It is a "local" volume, because the kubelet applies fsGroup to those.
apiVersion: v1
kind: PersistentVolume
metadata: { name: volume-NUMBER }
spec:
  storageClassName: local
  capacity: { storage: 1Gi }
  accessModes: [ReadWriteOnce]
  local: { path: /var/lib/node/volumes/NUMBER }
  nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: Exists }] }] } }
