using System.Globalization;
using MediatR;
using RedisLocking.Core.Requests.Messages;

namespace RedisLocking.MediatR.Tests.Requests;

[Tier.Unit]
public sealed class RequestNamesTests
{
    private static readonly Guid Id = Guid.Parse("0198f0a2-7c1e-7e55-9e07-6f6a4c6f8a10");
    private static readonly DateTimeOffset Day = new(2030, 1, 2, 3, 4, 5, 678, TimeSpan.FromHours(1));

    [Fact]
    public void Lock_name_includes_the_values_of_nested_properties() =>
        GetNames(new Register(" Ann ", new User("a@b.c", new Address("Bern")))).ShouldBe(["register:ann/a@b.c/Bern"]);

    [Fact]
    public void Lock_names_are_returned_in_template_order() =>
        GetNames(new Transfer(2, 1)).ShouldBe(["account:2", "account:1"]);

    [Fact]
    public void Lock_names_do_not_depend_on_the_current_culture()
    {
        var before = CultureInfo.CurrentCulture;
        try
        {
            CultureInfo.CurrentCulture = new CultureInfo("") { NumberFormat = { NumberDecimalSeparator = ",", NegativeSign = "~" } };

            var request = new Everything(
                -1.50m, Id, DayOfWeek.Monday, Paid: true, 'x', Day, DateOnly.FromDateTime(Day.DateTime), new Uri("https://a.b/c"), 7, new Code("z"));

            GetNames(request).ShouldBe([$"-1.5#{Id}#Monday#true#x#2030-01-02T02%3A04%3A05.6780000Z#2030-01-02#https%3A%2F%2Fa.b%2Fc#7#code z"]);
        }
        finally
        {
            CultureInfo.CurrentCulture = before;
        }
    }

    [Fact]
    public void Placeholders_read_struct_inherited_and_hiding_properties()
    {
        GetNames(new Point(1, 2)).ShouldBe(["point:1/2"]);
        GetNames(new Child { Id = 5, Kind = "new" }).ShouldBe(["5:new"]);
    }

    public static TheoryData<Register, string> RequestsWithMissingValue => new()
    {
        { new Register(null, new User("a@b.c", new Address("Bern"))), "{UserName|trim|lower}" },
        { new Register("ann", null), "{User.Email}" },
        { new Register("ann", new User("a@b.c", null)), "{User.Address.Town}" },
        { new Register("ann", new User(" ", new Address("Bern"))), "{User.Email}" },
    };

    [Theory]
    [MemberData(nameof(RequestsWithMissingValue), DisableDiscoveryEnumeration = true)]
    public void Missing_value_on_a_property_path_throws_with_the_placeholder(Register request, string placeholder)
    {
        var failure = Should.Throw<LockTemplateValueException>(() => GetNames(request));

        failure.Message.ShouldStartWith($"The value of {placeholder} in request {typeof(Register).FullName} is missing or empty. ");
        failure.Message.ShouldContain("'|default:none'");
        failure.Message.ShouldContain("OptionalValues");
    }

    [Fact]
    public void Nullable_property_without_a_value_throws()
    {
        GetNames(new OptionalId(7)).ShouldBe(["7"]);
        Should.Throw<LockTemplateValueException>(() => GetNames(new OptionalId(null)));
    }

    [Fact]
    public void Property_on_a_placeholder_path_is_read_once()
    {
        var request = new ReadCountingRequest();

        GetNames(request).ShouldBe(["value:x"]);

        request.Reads.ShouldBe(1);
    }

    [Fact]
    public void ILockedRequest_is_locked_by_its_LockName() => GetNames(new NamedLockRequest("any:thing")).ShouldBe(["any:thing"]);

    private static string[] GetNames<TRequest>(TRequest request)
        where TRequest : notnull
    {
        var policies = new LockPolicies { Default = new LockPolicy { WhenValueIsMissing = WhenValueIsMissing.Reject } };
        return [.. LockedMessage.Find(typeof(TRequest), policies)!.GetNames(request).All.Select(name => name.Value)];
    }

    [Locked("register:{UserName|trim|lower}/{User.Email}/{User.Address.Town}")]
    public sealed record Register(string? UserName, User? User) : IRequest<string>;

    public sealed record User(string Email, Address? Address);

    public sealed record Address(string Town);

    [Locked("account:{From}", "account:{To}")]
    public sealed record Transfer(int From, long To) : IRequest<string>;

    [Locked("{Amount}#{Id}#{Weekday}#{Paid}#{Grade}#{Date}#{Day}#{Uri}#{Count}#{Code}")]
    public sealed record Everything(
        decimal Amount, Guid Id, DayOfWeek Weekday, bool Paid, char Grade, DateTimeOffset Date, DateOnly Day, Uri Uri, int? Count, Code Code)
            : IRequest<string>;

    public readonly record struct Code(string Value)
    {
        public override string ToString() => $"code {Value}";
    }

    [Locked("point:{X}/{Y}")]
    public readonly record struct Point(int X, int Y) : IRequest<string>;

    public class Parent
    {
        public int Id { get; init; }

        public object? Kind { get; init; }
    }

    [Locked("{Id}:{Kind}")]
    public sealed class Child : Parent, IRequest<string>
    {
        public new string? Kind { get; init; }
    }

    [Locked("{Id}")]
    public sealed record OptionalId(int? Id) : IRequest<string>;

    [Locked("value:{Value.Value}")]
    public sealed class ReadCountingRequest : IRequest<string>
    {
        public int Reads { get; private set; }

        public KeyValuePair<string, string>? Value
        {
            get
            {
                Reads++;
                return new KeyValuePair<string, string>("key", "x");
            }
        }
    }

    public sealed record NamedLockRequest(string Name) : IRequest<string>, ILockedRequest
    {
        public LockName LockName => Name;
    }
}
