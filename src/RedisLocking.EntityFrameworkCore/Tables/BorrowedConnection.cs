using System.Data;
using System.Data.Common;
using System.Diagnostics.CodeAnalysis;

namespace RedisLocking.EntityFrameworkCore.Tables;

/// <summary>The open connection of a context, for code that disposes what it gets. A pooled context needs its connection again.</summary>
internal sealed class BorrowedConnection(DbConnection open) : DbConnection
{
    [AllowNull]
    public override string ConnectionString { get => open.ConnectionString; set => throw new NotSupportedException(); }

    public override string Database => open.Database;

    public override string DataSource => open.DataSource;

    public override string ServerVersion => open.ServerVersion;

    public override ConnectionState State => open.State;

    public override void ChangeDatabase(string databaseName) => throw new NotSupportedException();

    public override void Open()
    {
    }

    public override void Close()
    {
    }

    protected override DbTransaction BeginDbTransaction(IsolationLevel isolationLevel) => open.BeginTransaction(isolationLevel);

    protected override DbCommand CreateDbCommand() => open.CreateCommand();

    public sealed class Source(DbConnection open) : DbDataSource
    {
        public override string ConnectionString => open.ConnectionString;

        protected override DbConnection CreateDbConnection() => new BorrowedConnection(open);
    }
}
