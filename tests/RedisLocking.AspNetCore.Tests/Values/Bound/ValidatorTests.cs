using System.ComponentModel.DataAnnotations;
using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>Verifies that <c>AddValidation</c> runs under the locks of the bound values, and still responds before the library rejects a value.</summary>
[Tier.Unit]
public sealed class ValidatorTests
{
    private const string CartJson = """{"lines":[{"productId":7}]}""";

    private readonly Stock _stock = new();
    private int _runs;

    [Fact]
    public async Task Two_carts_with_an_asynchronous_stock_check_buy_the_last_item_once()
    {
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var finish = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var app = await StartAsync(app => app.MapPost("/", [Locked("product:{body:productIds}", WaitMilliseconds = 60_000)] async (Cart cart) =>
        {
            entered.TrySetResult();
            await finish.Task;
            _stock.Count -= cart.Lines.Count;
        }));

        var first = app.Http.PostJsonAsync("", CartJson).GetStatusAsync();
        await Task.WhenAny(entered.Task, first);
        var second = app.Http.PostJsonAsync("", CartJson).GetStatusAsync();
        await Eventually.BecomesTrueAsync(() => app.Locks.Attempts.Count == 2, "the second cart waits");
        finish.SetResult();

        (await Task.WhenAll(first, second)).ShouldBe([200, 400]);
        _stock.Count.ShouldBe(0);
    }

    [Fact]
    public async Task Invalid_list_receives_a_conflict_if_its_lock_is_held()
    {
        _stock.Count = 0;
        await using var app = await StartAsync(app => app.MapPost("/", [Locked("product:{body:productIds}")] (Cart cart) => ++_runs));
        await using var otherHolder = await app.Locks.Mutex("product:7").TryAcquireAsync();

        (await app.Http.PostJsonAsync("", CartJson).GetStatusAsync()).ShouldBe(409);
    }

    [Theory]
    [InlineData("carts", """{"ids":[MANY]}""", true)]
    [InlineData("carts", "{}", true)]
    [InlineData("carts", """{"ids":[1,""", false)]
    [InlineData("imports", """{"name":"a","ids":[MANY]}""", false)]
    [InlineData("files", """{"path":"a%0Ab"}""", false)]
    public async Task Value_without_a_valid_lock_name_is_validated_first_and_never_reaches_the_handler(string path, string json, bool failsValidation)
    {
        await using var app = await TestApp.StartAsync(
            app =>
            {
                app.MapPost("carts", [Locked("product:{body:ids}", WhenValueIsMissing = WhenValueIsMissing.Reject)] (SmallCart cart) => ++_runs);
                app.MapPost("imports", [Locked("product:{body:ids}")] (Import import) => ++_runs);
                app.MapPost("files", [Locked("file:{body:path}")] (Upload upload) => ++_runs);
            },
            services: services => services.AddValidation().Configure<LockPolicies>(policies => policies.AcceptAnyValue = false));

        using var response = await app.Http.PostJsonAsync(path, json.Replace("MANY", string.Join(',', Enumerable.Range(1, 600)), StringComparison.Ordinal));

        response.StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        (await response.Content.ReadAsStringAsync()).Contains("BAD-CART", StringComparison.Ordinal).ShouldBe(failsValidation);
        _runs.ShouldBe(0);
    }

    [Theory]
    [InlineData(CartJson, "NO-CUSTOMER")]
    [InlineData("""{"customer":"ada"}""", "NO-LINES")]
    public async Task Missing_value_receives_the_validation_error_and_leaves_no_lock_held(string json, string expectedError)
    {
        await using var app = await StartOrdersAsync();

        using var response = await app.Http.PostAsync("", ["key"], json);

        (await response.Content.ReadAsStringAsync()).ShouldContain(expectedError);
        (await app.Locks.IsHeldAsync("customer:ada")).ShouldBeFalse();
        (await app.Locks.IsHeldAsync("product:7")).ShouldBeFalse();
        _runs.ShouldBe(0);
    }

    [Fact]
    public async Task Retry_after_a_failed_asynchronous_validation_runs_the_handler_once()
    {
        const string json = """{"customer":"ada","lines":[{"productId":7}]}""";
        await using var app = await StartOrdersAsync();
        _stock.Count = 0;
        using var rejected = await app.Http.PostAsync("", ["key"], json);
        _stock.Count = 1;

        var retry = await app.Http.PostAsync("", ["key"], json).ReadTextAsync();

        (await rejected.Content.ReadAsStringAsync()).ShouldContain("SOLD-OUT");
        retry.ShouldBe("1");
    }

    private Task<TestApp> StartOrdersAsync() => StartAsync(app =>
        app.MapPost("/", [Locked("customer:{body:customer}", "product:{body:productIds}"), Idempotent(AtMostOnce = true)] (Order order) => ++_runs));

    private Task<TestApp> StartAsync(Action<WebApplication> map) =>
        TestApp.StartAsync(map, services: services => services.AddValidation().AddSingleton(_stock));

    public sealed class Stock
    {
        public int Count { get; set; } = 1;
    }

    public sealed record OrderLine(int ProductId);

    public sealed record Cart(List<OrderLine> Lines) : IAsyncValidatableObject
    {
        public IEnumerable<int> ProductIds => Lines.Select(line => line.ProductId);

        public IEnumerable<ValidationResult> Validate(ValidationContext validationContext) => throw new NotSupportedException();

        public async IAsyncEnumerable<ValidationResult> ValidateAsync(
            ValidationContext validationContext, [EnumeratorCancellation] CancellationToken cancellationToken = default)
        {
            await Task.Yield();
            if (validationContext.GetRequiredService<Stock>().Count == 0)
                yield return new ValidationResult("SOLD-OUT", [nameof(Lines)]);
        }
    }

    public sealed record SmallCart([property: Required(ErrorMessage = "BAD-CART"), MaxLength(20, ErrorMessage = "BAD-CART")] int[]? Ids);

    public sealed record Import([property: Required] string Name, int[] Ids);

    public sealed class Upload
    {
        [Required]
        public string Path { get; set => field = Uri.UnescapeDataString(value); } = "";
    }

    public sealed class Order
    {
        [Required(ErrorMessage = "NO-CUSTOMER"), InStock]
        public string? Customer { get; set; }

        [Required(ErrorMessage = "NO-LINES")]
        public List<OrderLine>? Lines { get; set; }

        public IEnumerable<int> ProductIds => Lines!.Select(line => line.ProductId);
    }

    [AttributeUsage(AttributeTargets.Property)]
    public sealed class InStockAttribute : AsyncValidationAttribute
    {
        protected override ValidationResult? IsValid(object? value, ValidationContext validationContext) => throw new NotSupportedException();

        protected override async Task<ValidationResult?> IsValidAsync(object? value, ValidationContext validationContext, CancellationToken cancellationToken)
        {
            await Task.Yield();
            return validationContext.GetRequiredService<Stock>().Count > 0 ? ValidationResult.Success : new ValidationResult("SOLD-OUT");
        }
    }
}
