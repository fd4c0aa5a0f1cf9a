using Microsoft.AspNetCore.Mvc;
using RedisLocking.Optimistic;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Reserve;
using RedisLocking.Server.Values;

namespace RedisLocking.Server.Transactions;

/// <summary>Maps <c>POST /v1/kv</c>, which reads and changes multiple values atomically.</summary>
internal static class TransactionEndpoint
{
    /// <summary>The maximum size of a transaction, including its values.</summary>
    private const int MaxBodySize = 4 * 1024 * 1024;

    private const string ExpectedBody = "a JSON object, optionally with the arrays compare, then and else";

    private static readonly ProblemDescription NotComparable = new(
        StatusCodes.Status422UnprocessableEntity, "`not-comparable`: the operand and the value have different types. Nothing was changed.");

    public static void MapTransactions(this IEndpointRouteBuilder api) =>
        api.MapPost("/kv", ExecuteAsync).WithName("executeTransaction").WithTags("Values").RequireAuthorization(Scopes.Store)
            .WithMetadata(new RequestSizeLimitAttribute(MaxBodySize))
            .WithSummary("Atomically compares, reads, writes and deletes values, and takes numbers from sequences.")
            .WithDescription("If all comparisons are true, `then` is executed, otherwise `else`.")
            .WithMetadata(HistoryProblems.ConflictDescription, HistoryProblems.GoneDescription, NotComparable)
            .Accepts<TransactionBody>("application/json").Produces<TransactionAnswer>()
            .ProducesProblems(
                StatusCodes.Status400BadRequest, StatusCodes.Status409Conflict, StatusCodes.Status410Gone, StatusCodes.Status413PayloadTooLarge,
                StatusCodes.Status415UnsupportedMediaType, StatusCodes.Status422UnprocessableEntity, StatusCodes.Status507InsufficientStorage);

    private static async Task<IResult> ExecuteAsync(HttpContext context, IVersionedStore store, BodyMemory memory)
    {
        var body = await JsonRequestBody.ReadRequiredAsync(context, TransactionsJson.Default.TransactionBody, ExpectedBody);
        var transaction = new TransactionReader(context).Read(body);
        if (!context.User.CanExecute(transaction))
            return ServiceProblems.NameNotAllowed();

        var maxValueCount = CountGets(transaction);
        if (maxValueCount > 0)
        {
            var maxResponseBytes = Math.Min((long)maxValueCount * StoreLimits.MaxValueBytes, MeteredRoutes.MaxReadBytes);
            await memory.ReserveResponseAsync(context, maxResponseBytes); // The reservation is released when the request completes.
        }

        try
        {
            var reply = await CommitAsync(store, transaction, context.RequestAborted);
            return TypedResults.Json(TransactionAnswer.From(reply, transaction), TransactionsJson.Default.TransactionAnswer);
        }
        catch (SequenceExhaustedException exhausted)
        {
            return ServiceProblems.Exhausted(exhausted.Left);
        }
    }

    /// <summary>Returns the maximum number of values that the response can contain.</summary>
    private static int CountGets(TransactionRequest transaction) => Math.Max(transaction.Then.Sum(CountGets), transaction.Else.Sum(CountGets));

    private static int CountGets(Operation operation)
    {
        if (operation.Transaction is { } nested)
            return CountGets(nested);
        return operation.Kind == OperationKind.Get ? 1 : 0;
    }

    private static async Task<TransactionReply> CommitAsync(IVersionedStore store, TransactionRequest transaction, CancellationToken cancellationToken)
    {
        try
        {
            return await RequestedLifetime.CommitAsync(() => store.ExecuteAsync(transaction, cancellationToken));
        }
        catch (InvalidOperationException mismatch) when (mismatch is not ObjectDisposedException)
        {
            throw new ProblemException(StatusCodes.Status422UnprocessableEntity, ProblemCodes.NotComparable, mismatch.Message);
        }
    }
}
