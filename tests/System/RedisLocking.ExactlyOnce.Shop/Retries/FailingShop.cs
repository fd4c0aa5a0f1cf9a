using Microsoft.EntityFrameworkCore;

namespace RedisLocking.ExactlyOnce.Shop;

/// <summary>Specifies how a request to <see cref="FailingShop"/> fails.</summary>
public enum RequestFailure
{
    None,
    ThrowsBeforeSave,
    ThrowsAfterSave,
    Returns500AfterSave,
    Returns503AfterSave,
    HangsBeforeSave,
    HangsAfterCommit,
}

/// <summary>Adds a user for each run of a handler, with each kind of protection against retries. A header specifies how a request fails.</summary>
public static class FailingShop
{
    public const string FailureHeader = "Failure";

    /// <summary>The start of the line that a request prints before it hangs. Its email address follows.</summary>
    public const string Hanging = "Hanging: ";

    internal static async Task RunAsync(WebApplicationBuilder builder, string connection)
    {
        var storesResponses = builder.Configuration.GetValue<bool>("StoreAnswers");
        var database = builder.Configuration.GetValue<Database>("Database");
        builder.AddRedisLocks(configure: options => options.OperationDeadline = TimeSpan.FromSeconds(20));
        builder.AddFence<ShopDb>(options => options.StoreAnswers = storesResponses);
        builder.Services.AddDbContext<ShopDb>(options => options.Use(database, connection));
        var app = builder.Build();
        await using (var scope = app.Services.CreateAsyncScope())
            await scope.ServiceProvider.GetRequiredService<ShopDb>().Database.EnsureCreatedAsync();

        // AddFence doesn't apply to options that don't come from the container.
        var unfencedOptions = new DbContextOptionsBuilder<ShopDb>();
        unfencedOptions.Use(database, connection);
        app.MapPost("/alone/{email}", AddWithoutFenceAsync).RequireIdempotency();
        app.MapPost("/at-most-once/{email}", AddWithoutFenceAsync).RequireIdempotency(new IdempotentAttribute { AtMostOnce = true });
        app.MapPost("/add-fence/{email}", AddAsync).RequireIdempotency();
        app.MapPost("/resumable/{email}", ResumeAsync).RequireIdempotency(new IdempotentAttribute { Resumable = true });
        if (storesResponses)
            app.MapPost("/fenced/{email}", AddAsync).RequireIdempotency().WithMetadata(new FencedAttribute<ShopDb>());
        app.MapGet("/count/{email}", (string email, ShopDb db) => db.Users.CountAsync(user => user.Email == email));
        await app.RunAsync();

        async Task<IResult> AddWithoutFenceAsync(string email, HttpRequest request, IAfterCommit afterCommit)
        {
            await using var db = new ShopDb(unfencedOptions.Options);
            return await AddAsync(email, request, db, afterCommit);
        }
    }

    // Saves twice, and skips the first save if a previous request has committed it.
    private static async Task<IResult> ResumeAsync(string email, HttpRequest request, ShopDb db, IAfterCommit afterCommit)
    {
        if (!await db.Users.AnyAsync(user => user.Email == email))
            await AddAsync(email, request, db, afterCommit);
        return await AddAsync($"second-{email}", request, db, afterCommit);
    }

    private static async Task<IResult> AddAsync(string email, HttpRequest request, ShopDb db, IAfterCommit afterCommit)
    {
        var failure = Enum.Parse<RequestFailure>(request.Headers[FailureHeader]!);
        if (failure is RequestFailure.ThrowsBeforeSave)
            throw new IOException("The address service is unavailable.");
        if (failure is RequestFailure.HangsBeforeSave)
            await HangAsync();

        db.Add(User.Create(email));
        await db.SaveChangesAsync();

        if (failure is RequestFailure.HangsAfterCommit)
            await afterCommit.RunAsync(HangAsync);
        return failure switch
        {
            RequestFailure.ThrowsAfterSave => throw new IOException("The mail server is unavailable."),
            RequestFailure.Returns500AfterSave => Results.StatusCode(StatusCodes.Status500InternalServerError),
            RequestFailure.Returns503AfterSave => Results.StatusCode(StatusCodes.Status503ServiceUnavailable),
            _ => Results.Ok(),
        };

        Task HangAsync()
        {
            Console.WriteLine(Hanging + email);
            return Task.Delay(Timeout.Infinite);
        }
    }
}
