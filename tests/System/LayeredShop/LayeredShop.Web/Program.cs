using LayeredShop.Application;
using LayeredShop.Infrastructure;
using MediatR;
using RedisLocking.ExactlyOnce.Shop;

// Has the same routes and stop points as RedisLocking.ExactlyOnce.Shop, so that the same crash tests can run it.
var builder = WebApplication.CreateSlimBuilder(args);
builder.Services.AddInfrastructure(builder.Configuration);
builder.Services.AddScoped<RequestStop>();
builder.Services.ConfigureDbContext<ShopDb>((scope, options) => options.AddInterceptors(new StopInterceptor(scope.GetRequiredService<RequestStop>())));

var app = builder.Build();
await using (var scope = app.Services.CreateAsyncScope())
    await scope.ServiceProvider.GetRequiredService<ShopDb>().Database.EnsureCreatedAsync();

app.Use(RequestStop.ReadHeaderAsync);
app.MapGet("/users", (string email, IUserRepository users) => users.FindAsync(email));
app.MapPost("/users", async (RegisterUser command, ISender sender) =>
{
    var created = await sender.Send(command);
    return created is null ? Results.BadRequest("taken") : Results.Created($"/users/{created.Id}", created);
});
await app.RunAsync();
