-- Records which application schedules a job, by which schedule, and since when.
--
-- A repeated copy writes the same. A late one can replace a newer scheduler, whose servers then write theirs again within a minute.
--
-- KEYS[1]  the record
-- ARGV[1]  the scheduler
-- ARGV[2]  since when its schedule applies, in ms since 1970
-- ARGV[3]  how long the record lasts in ms
-- Returns  0
-- Needs    Jobs/record.lua
write_job(read_job(), ARGV[3], 'scheduler', ARGV[1], 'scheduled', ARGV[2])
return 0
