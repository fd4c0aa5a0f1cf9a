using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace RedisLocking.AspNetCore.Frameworks;

/// <summary>Writes the return value of a minimal API as ASP.NET Core does for the declared return type.</summary>
/// <param name="returnType">The declared return type of the handler.</param>
/// <param name="services">The application's services.</param>
/// <param name="restoresGeneratedCode">
/// Whether the endpoint is source-generated, and would have no filter without the library. With a filter, that code neither sets the content type of a
/// string nor writes null.
/// </param>
internal sealed class HandlerResultWriter(Type returnType, IServiceProvider services, bool restoresGeneratedCode)
{
    private readonly Type _declaredType = UnwrapTask(returnType);
    private readonly JsonSerializerOptions _json = services.GetRequiredService<IOptions<JsonOptions>>().Value.SerializerOptions;

    /// <summary>Executes an <see cref="IResult"/>, or writes another value as JSON.</summary>
    /// <returns>
    /// False if nothing was written and ASP.NET Core must write the value. That applies to null, a string, a task, and a value without a JSON contract.
    /// </returns>
    public async ValueTask<bool> TryWriteAsync(HttpContext context, object? value)
    {
        var isStringOrObject = _declaredType == typeof(string) || _declaredType == typeof(object);
        if (restoresGeneratedCode && isStringOrObject)
            context.Response.ContentType ??= value is string ? "text/plain; charset=utf-8" : "application/json; charset=utf-8";

        switch (value)
        {
            case null when _declaredType.IsAssignableTo(typeof(IResult)):
                throw new InvalidOperationException("The IResult returned by the Delegate must not be null.");
            case null when _declaredType == typeof(string):
                await context.Response.WriteAsync(text: null!).ConfigureAwait(false); // Throws, as it does without a filter.
                return true;
            case null when restoresGeneratedCode:
                return await TryWriteJsonAsync(context, value).ConfigureAwait(false);

            // Leave these values to ASP.NET Core. If the value is a task of object, string, or IResult, ASP.NET Core awaits it and writes its result.
            case null or string or Task or ValueTask<object> or ValueTask<string> or ValueTask<IResult>:
                return false;
            case IResult result:
                await result.ExecuteAsync(context).ConfigureAwait(false);
                return true;
            default:
                return await TryWriteJsonAsync(context, value).ConfigureAwait(false);
        }
    }

    private static Type UnwrapTask(Type type)
    {
        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        return definition == typeof(Task<>) || definition == typeof(ValueTask<>) ? type.GenericTypeArguments[0] : type;
    }

    private async ValueTask<bool> TryWriteJsonAsync(HttpContext context, object? value)
    {
        var declared = FindContract(_declaredType);
        var usesDeclaredType = declared is not null && (value is null || declared.Type == value.GetType() || declared.PolymorphismOptions is not null);
        var contract = usesDeclaredType ? declared : FindContract(typeof(object));
        if (contract is null)
            return false;

        await context.Response.WriteAsJsonAsync(value, contract).ConfigureAwait(false);
        return true;
    }

    private JsonTypeInfo? FindContract(Type type) => _json.TryGetTypeInfo(type, out var contract) ? contract : null;
}
