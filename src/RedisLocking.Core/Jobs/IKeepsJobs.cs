namespace RedisLocking.Jobs;

/// <summary>A provider that has jobs. The service and the tool run them under detached leases, and so need the records themselves.</summary>
internal interface IKeepsJobs
{
    IJobRecords JobRecords { get; }
}
