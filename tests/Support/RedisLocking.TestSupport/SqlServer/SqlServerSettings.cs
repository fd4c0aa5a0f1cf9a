using Xunit;

namespace RedisLocking.TestSupport;

/// <summary>Reads the environment variables that select a SQL Server for the tests, and the options of the databases that they create.</summary>
public static class SqlServerSettings
{
    /// <summary>The reason for skipping a test if <see cref="ConnectionString"/> is empty.</summary>
    public const string NoServerReason = "Set SQLSERVER_CONNECTION_STRING to run this on a SQL Server.";

    private const string SnapshotVariable = "SQLSERVER_READ_COMMITTED_SNAPSHOT";

    /// <summary>Gets the connection string of the server, or an empty string if there is none.</summary>
    public static string ConnectionString => Read("SQLSERVER_CONNECTION_STRING");

    /// <summary>Gets whether the test databases have <c>READ_COMMITTED_SNAPSHOT</c>, which is the default.</summary>
    public static bool HasReadCommittedSnapshot => Read(SnapshotVariable).ToUpperInvariant() switch
    {
        "" or "ON" => true,
        "OFF" => false,
        var value => throw new InvalidOperationException($"{SnapshotVariable} must be ON or OFF, but is '{value}'."),
    };

    /// <summary>Returns the statement that sets the options of a test database.</summary>
    public static string GetConfigureSql(string database) =>
        $"ALTER DATABASE {database} SET READ_COMMITTED_SNAPSHOT {(HasReadCommittedSnapshot ? "ON" : "OFF")} WITH ROLLBACK IMMEDIATE";

    /// <summary>Skips the current test if it's one of the specified methods and <c>READ_COMMITTED_SNAPSHOT</c> is off.</summary>
    public static void SkipIfReadsWait(params string[] methods) => Assert.SkipWhen(
        !HasReadCommittedSnapshot && methods.Contains(TestContext.Current.TestMethod!.MethodName, StringComparer.Ordinal),
        "The test reads a row that an open transaction has changed, which requires READ_COMMITTED_SNAPSHOT.");

    private static string Read(string variable) => Environment.GetEnvironmentVariable(variable)?.Trim() ?? "";
}
