namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Defines the SQLSTATE codes that the generated tests expect.</summary>
internal static class SqlStates
{
    public const string InFailedTransaction = "25P02";
    public const string SerializationFailure = "40001";
    public const string LockNotAvailable = "55P03";
}
