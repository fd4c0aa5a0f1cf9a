using System.Data;
using System.Data.Common;
using NSubstitute;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Tests an unknown driver, with which only the dialect's statement can abort a transaction.</summary>
[Tier.Unit]
public sealed class UnknownDriverTests
{
    [Theory]
    [InlineData(null, "", true, false)]
    [InlineData("FAIL", "FAIL, SELECT 1", false, false)]
    [InlineData("FAIL", "FAIL", true, true)]
    [InlineData("FAIL", "", true, true)]
    public async Task Connection_is_closed_if_the_Doom_statement_does_not_abort_the_transaction(
        string? doom, string failingStatements, bool isRolledBack, bool isClosed)
    {
        var connection = Substitute.For<DbConnection>();
        var transaction = Substitute.For<DbTransaction>();
        var command = Substitute.For<DbCommand>();
        connection.State.Returns(ConnectionState.Open);
        connection.CreateCommand().Returns(command);
        transaction.Connection.Returns(connection);
        command.CreateParameter().Returns(Substitute.For<DbParameter>());
        command.ExecuteNonQueryAsync(Arg.Any<CancellationToken>())
            .Returns(_ => failingStatements.Split(", ").Contains(command.CommandText) ? throw new ServerError() : 0);
        var fence = new SqlFence(dialect: new SqlFenceDialect { Guard = "", CreateTable = "", Doom = doom });

        await fence.GuardAsync(transaction, new TestLease("order:42", 1) { IsLost = true }).ShouldThrowAsync<LockLostException>();

        await transaction.Received(isRolledBack ? 1 : 0).RollbackAsync(Arg.Any<CancellationToken>());
        await connection.Received(isClosed ? 1 : 0).CloseAsync();
    }

    private sealed class ServerError : DbException
    {
        public override string SqlState => "45000";
    }
}
