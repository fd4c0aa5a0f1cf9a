using Dapper;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace Wallet.Transfers;

public static class TransferQueries
{
    #region wallet-dapper
    public static Task<decimal> GetSentTodayAsync(this WalletDb db, Account account, CancellationToken ct)
    {
        const string sql = """
            SELECT coalesce(sum("Amount"), 0) FROM "Transfers"
            WHERE "TenantId" = @TenantId AND "From" = @Id AND "SentAt" >= current_date
            """;
        var transaction = db.Database.CurrentTransaction!.GetDbTransaction();
        var command = new CommandDefinition(sql, new { account.TenantId, account.Id }, transaction, cancellationToken: ct);
        return db.Database.GetDbConnection().ExecuteScalarAsync<decimal>(command);
    }
    #endregion
}
