namespace RedisLocking.Sql;

/// <summary>Defines the keys under which drivers store a database's error number in <see cref="Exception.Data"/>.</summary>
internal static class DriverErrors
{
    /// <summary>The key that MySqlConnector and MySql.Data use. The value is an integer.</summary>
    public const string MySqlNumberKey = "Server Error Code";

    /// <summary>The key that SqlClient uses. The value is a string.</summary>
    public const string SqlServerNumberKey = "HelpLink.EvtID";
}
