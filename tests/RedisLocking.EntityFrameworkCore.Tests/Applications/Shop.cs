using System.Text.Json.Serialization;
using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Logging;

namespace RedisLocking.EntityFrameworkCore.Tests.Applications;

/// <summary>A shop with minimal API endpoints, a controller and MediatR. Its validator loads the product before the lock is acquired.</summary>
public static class Shop
{
    public static async Task<WebApplication> StartAsync(TestDatabase database)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.Services.AddDbContextPool<ShopDb>(database.Configure);
        builder.Services.AddControllers().AddApplicationPart(typeof(Shop).Assembly)
            .AddJsonOptions(json => json.JsonSerializerOptions.Converters.Add(new JsonStringEnumConverter()));
        builder.Services.AddMediatR(mediator =>
        {
            // Those requests belong to another application.
            mediator.TypeEvaluator = type => type.Namespace != typeof(Adoption.Site).Namespace;
            mediator.RegisterServicesFromAssemblyContaining<Buy>().AddBehavior<Validator>();
        });
        builder.Services.AddRedisLocks().AddInMemoryLocking().AddFence<ShopDb>(options => options.StoreAnswers = true);
        builder.Services.AddTransient<IPipelineBehavior<Buy, int>, TransactionBehavior>();

        var app = builder.Build();
        app.MapControllers();
        app.MapPost("/messages/{id}", (int id, ISender sender) => sender.Send(new Buy(id)));
        app.MapPost("/nested/{id}", [Idempotent, Fenced<ShopDb>] (int id, ISender sender) => sender.Send(new Buy(id)));
        app.MapGroup("/endpoints").WithMetadata(new FencedAttribute<ShopDb>())
            .MapPost("/{id}", [Idempotent, Locked("product:{id}", WaitMilliseconds = 60_000)] async (int id, int? status, ShopDb db) =>
                Results.Json(await BuyAsync(db, id), statusCode: status));
        await app.StartAsync();
        return app;
    }

    public static async Task<int> BuyAsync(ShopDb db, int id)
    {
        var product = await db.Products.SingleAsync(product => product.Id == id);
        product.Stock--;
        await db.SaveChangesAsync();
        return product.Stock;
    }
}

[Locked("product:{Id}", WaitMilliseconds = 60_000), Fenced<ShopDb>]
public sealed record Buy(int Id) : IRequest<int>;

public sealed class BuyHandler(ShopDb db) : IRequestHandler<Buy, int>
{
    public Task<int> Handle(Buy request, CancellationToken cancellationToken) => Shop.BuyAsync(db, request.Id);
}

public sealed class Validator(ShopDb db) : IPipelineBehavior<Buy, int>
{
    public async Task<int> Handle(Buy request, RequestHandlerDelegate<int> next, CancellationToken cancellationToken)
    {
        var product = await db.Products.FindAsync(request.Id);
        if (product is null)
            throw new KeyNotFoundException();

        return await next(cancellationToken);
    }
}

public sealed class TransactionBehavior(ShopDb db) : IPipelineBehavior<Buy, int>
{
    public Task<int> Handle(Buy request, RequestHandlerDelegate<int> next, CancellationToken cancellationToken) =>
        db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await using var transaction = await db.Database.BeginTransactionAsync(cancellationToken);
            var result = await next(cancellationToken);
            await transaction.CommitAsync(cancellationToken);
            return result;
        });
}

public enum Rank
{
    Basic,
    Gold,
}

[ApiController]
public sealed class PurchasesController(ISender sender) : ControllerBase
{
    [HttpPost("controller/{id}"), Idempotent, Fenced<ShopDb>]
    public async Task<IActionResult> Post(int id)
    {
        var stock = await sender.Send(new Buy(id));
        return Ok(new { Tier = Rank.Gold, Stock = stock });
    }
}
