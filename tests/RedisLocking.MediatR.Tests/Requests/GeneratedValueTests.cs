using MediatR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Core.Locks;

namespace RedisLocking.MediatR.Tests.Requests;

/// <summary>Sends requests whose values are missing, null, or changed by a behavior, and compares the handler's locks with the values that it receives.</summary>
[Tier.Unit]
public sealed class GeneratedValueTests
{
    private static readonly string?[] Values = ["a", "b", "a", "b", null, "", " "];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Handler_holds_the_lock_of_every_value_except_an_optional_one_or_does_not_run(bool usesAddLocking)
    {
        await using var app = new TestApp(usesAddLocking: usesAddLocking);
        app.Services.AddSingleton<IPipelineBehavior<Order, string[]>, ChangingBehavior>();
        app.Handle<Order, string[]>(_ => [.. app.Accessor.Lease!.Flatten().Select(lease => lease.Name.Value)]);

        var outcomes = new HashSet<Type?>();
        for (var seed = 0; seed < 1000; seed++)
        {
            var order = new Order(new Random(seed));
            var initialNames = GetRequiredNames(order);
            string[] held = [];

            var failure = await Record.ExceptionAsync(async () => held = await app.Sender.Send(order));

            var required = GetRequiredNames(order);
            var mustRun = !required.Except(initialNames).Any() && !required.Contains(null);
            (failure is null).ShouldBe(mustRun, $"Seed {seed}: {failure}");
            if (mustRun)
                required.ShouldBeSubsetOf(held, $"Seed {seed}");
            outcomes.Add(failure?.GetType());
        }

        outcomes.ShouldBe([null, typeof(LockTemplateValueException), typeof(InvalidOperationException)], ignoreOrder: true);
    }

    // The result contains null for a name that lacks a required value.
    private static List<string?> GetRequiredNames(Order order)
    {
        List<string?> names = [$"tenant:{(string.IsNullOrWhiteSpace(order.Tenant) ? "main" : order.Tenant)}", Format("user", order.User)];
        names.AddRange(order.Skus?.Select(sku => Format("sku", sku)) ?? [null]);
        if (Format("coupon", order.Coupon) is { } coupon)
            names.Add(coupon);
        return names;

        static string? Format(string prefix, string? value) => string.IsNullOrWhiteSpace(value) ? null : $"{prefix}:{value}";
    }

    [Locked("tenant:{Tenant|default:main}", "user:{User}", "sku:{Skus}", "coupon:{Coupon}", OptionalValues = ["Coupon"])]
    private sealed class Order : IRequest<string[]>
    {
        private readonly Random _random;

        public Order(Random random)
        {
            _random = random;
            Change(probability: 1);
        }

        public string? Tenant { get; private set; }

        public string? User { get; private set; }

        public string? Coupon { get; private set; }

        public string?[]? Skus { get; private set; }

        public void Change(double probability)
        {
            Tenant = IsChanged() ? NextValue() : Tenant;
            User = IsChanged() ? NextValue() : User;
            Coupon = IsChanged() ? NextValue() : Coupon;
            Skus = IsChanged() ? NextList() : Skus;

            bool IsChanged() => _random.NextDouble() < probability;
        }

        private string? NextValue() => Values[_random.Next(Values.Length)];

        private string?[]? NextList() => _random.Next(8) == 0 ? null : _random.GetItems(Values, _random.Next(3));
    }

    private sealed class ChangingBehavior : IPipelineBehavior<Order, string[]>
    {
        public Task<string[]> Handle(Order request, RequestHandlerDelegate<string[]> next, CancellationToken cancellationToken)
        {
            request.Change(probability: 0.15);
            return next(cancellationToken);
        }
    }
}
