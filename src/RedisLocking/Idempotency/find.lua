-- Reads the record of a request that has an idempotency key.
--
-- A repeated or late copy is harmless, because the script only reads.
--
-- KEYS[1]  the record
-- ARGV     none
-- Returns  the record's token, request and answer; each is nil if there is none
-- Needs    Idempotency/record.lua
return read_record(KEYS[1])
