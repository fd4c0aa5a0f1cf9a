using System.Data.Common;
using System.Net.Sockets;
using Npgsql;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Tests the argument validation that occurs before the database is accessed.</summary>
[Tier.Unit]
public sealed class ArgumentTests
{
    [Theory]
    [InlineData("lock_fence")]
    [InlineData("app.Fence2")]
    [InlineData("_x")]
    public void SqlFence_accepts_a_valid_table_name(string table) => new SqlFence(table).Table.ShouldBe(table);

    [Theory]
    [InlineData("")]
    [InlineData("fence; DROP TABLE users")]
    [InlineData("a.b.c")]
    [InlineData("\"fence\"")]
    [InlineData("2fences")]
    [InlineData("fénce")]
    [InlineData("fence\n")]
    [InlineData(".fence")]
    [InlineData("a234567890123456789012345678901234567890123456789012345678901234")]
    public void Invalid_table_name_throws_with_the_allowed_format(string table)
    {
        var exception = Should.Throw<ArgumentException>(() => new SqlFence(table));

        exception.ParamName.ShouldBe("table");
        exception.Message.ShouldContain("schema.table");
        Should.Throw<ArgumentException>(() => new SqlAnswerStore(new UnresolvableDataSource(), table)).ParamName.ShouldBe("table");
    }

    [Fact]
    public async Task EnsureTableAsync_throws_for_a_closed_connection()
    {
        await using var connection = new NpgsqlConnection();

        (await new SqlFence().EnsureTableAsync(connection).ShouldThrowAsync<ArgumentException>()).ParamName.ShouldBe("connection");
    }

    [Fact]
    public void Response_store_rejects_a_custom_dialect_and_lists_the_built_in_ones() =>
        Should.Throw<ArgumentException>(() => new SqlAnswerStore(new UnresolvableDataSource(), SqlFenceDialect.MySql with { Guard = "SELECT 1" }))
            .Message.ShouldContain("SqlServer");

    [Fact]
    public async Task Response_store_reports_an_unresolvable_host_as_unavailable() =>
        (await new SqlAnswerStore(new UnresolvableDataSource()).FindAsync("key").AsTask().ShouldThrowAsync<LockUnavailableException>())
            .InnerException.ShouldBeOfType<SocketException>();

    /// <summary>Fails as Npgsql does if the host name can't be resolved.</summary>
    private sealed class UnresolvableDataSource : DbDataSource
    {
        public override string ConnectionString => "";

        protected override DbConnection CreateDbConnection() => throw new SocketException((int)SocketError.HostNotFound);
    }
}
