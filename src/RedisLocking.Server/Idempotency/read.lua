-- Reads the record of a request.
--
-- A repeated or late copy is harmless, because the script only reads.
--
-- KEYS[1]  the record
-- ARGV     none
-- Returns  the record, or nil
return redis.call('GET', KEYS[1])
