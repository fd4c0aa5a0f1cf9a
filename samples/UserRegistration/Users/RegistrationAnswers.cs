using System.Data.Common;
using RedisLocking;

namespace UserRegistration.Users;

/// <summary>Stores a registration's response in the same transaction as its user.</summary>
public sealed class RegistrationAnswers(SqlAnswerStore answers, IHttpContextAccessor request)
{
    public async Task KeepAsync(DbTransaction transaction, RegistrationResponse registered)
    {
        ArgumentNullException.ThrowIfNull(registered);
        if (request.HttpContext is { } context)
            await context.KeepAnswerAsync(RegistrationEndpoints.Created(registered), answer => answers.KeepAsync(transaction, answer));
    }
}
