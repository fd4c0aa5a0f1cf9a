<?xml version="1.0" encoding="utf-8"?>
<!-- The baseline's providers implement internal interfaces of RedisLocking.Core, which no program can name. Delete this file with the next baseline. -->
<Suppressions xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xmlns:xsd="http://www.w3.org/2001/XMLSchema">
  <Suppression>
    <DiagnosticId>CP0008</DiagnosticId>
    <Target>T:RedisLocking.InMemoryLockProvider</Target>
    <Left>lib/net10.0/RedisLocking.InMemory.dll</Left>
    <Right>lib/net10.0/RedisLocking.InMemory.dll</Right>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
</Suppressions>
