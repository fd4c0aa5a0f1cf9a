-- Finds out whether Redis would renew a lease, with the command of a renewal. A full server allows it. A replica refuses it, and so does a
-- primary that cannot persist or has too few replicas.
--
-- A repeated or late copy is harmless, because the key does not exist.
--
-- KEYS[1]  a key that nothing writes
-- ARGV     none
-- Returns  0
return redis.call('PEXPIRE', KEYS[1], 1)
